import { parseDuration, SECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import type { HuntScenario } from './scenarios/scenario.ts';
import type { StoreProfile } from './store-profile.ts';
import type { WorkloadMix } from './workload-rotation.ts';

/**
 * The client timeout, in failover times. A short one frees the clients for the new leader. A long one
 * lets them receive the responses that a node sends after its own retries, or after the heal.
 */
const CLIENT_TIMEOUT_FAILOVERS = { short: 1.5, long: 6 };
/** The long timeout in a store without a leader, which may never fail over. */
const LONG_TIMEOUT_NS = 5 * SECOND;
/** Clients that wait send nothing, so a store gets this multiple of their timeout to show progress. */
const PROGRESS_CLIENT_TIMEOUTS = 2;
const LONG_TIMEOUT_PROBABILITY = { withLeader: 0.35, withoutLeader: 0.75 };
/**
 * With few operations per key, more writes are the last of their key. The check also stays quick
 * when dense faults leave many operations indeterminate.
 */
const KEY_OPERATIONS = { filled: '6', few: '20', watched: '80', many: '200' };
/**
 * An open loop keeps writing to both the old and the new leader, and leaves CPU for other trials.
 * At the lower rate, some clients are still free when the first requests time out.
 */
const OPEN_LOOP = { probability: 0.8, rates: [100, 100, 300], clients: 150, costlyClients: 24 };
/** Clients with sessions resend their requests, which multiplies the load on a store that recovers. */
const OPEN_LOOP_SESSION_CLIENTS = 48;
const OPEN_LOOP_RATE_PER_WORKLOAD_MIN = 50;
/** An open loop near the measured throughput would overload a store that recovers from a fault. */
const OPEN_LOOP_THROUGHPUT_SHARE = 0.3;
const CLOSED_LOOP_CLIENTS = {
  perNode: [2, 6],
  perWritingNode: 6,
  perWorkloadMin: 4,
  perWorkloadAlone: 8,
};
/** The number of patient clients limits the load on a store that is slow, and the rate on one that is fast. */
const CROWDS = {
  crowd: { clients: [48, 48, 96], rate: 240 },
  'slow-crowd': { clients: [96], rate: 120 },
  readers: { clients: [150], rate: 200 },
} as const;
const FEW_WRITERS = 24;
const FILLING_CLIENTS = 8;
const CONTENDED_CLIENTS = { least: 24, perWorkload: 8 };
const SESSIONS_PROBABILITY = 0.5;

/**
 * The first trial has a `closed` loop, whose throughput limits later rates. A `crowd` of patient clients contends for the keys.
 * A `slow-crowd` suits slow links, and `readers` stay free beside slow writers. Among `few-writers`, a write stays unsynced for longer. To `fill` a store, few clients write many keys.
 */
type TrialLoad = HuntScenario['load'] | 'closed' | keyof typeof CROWDS | 'few-writers' | 'fill';

export function drawClientOptions(
  profile: StoreProfile,
  mix: WorkloadMix,
  isFirst: boolean,
  random: SeededRandomGenerator,
): ReplayOptions {
  const { target, readMode } = mix[0].system;
  const sessions = !isFirst && target.hasSessions === true && random.float() < SESSIONS_PROBABILITY;
  const { withLeader, withoutLeader } = LONG_TIMEOUT_PROBABILITY;
  // A session resends its request within the timeout.
  const isPatient =
    usesSessions(mix, sessions) ||
    random.float() < (target.hasLeader === true ? withLeader : withoutLeader);
  return {
    workload: mix.map(({ workload }) => workload.name).join(','),
    readMode,
    ...(sessions && { sessions }),
    ...(mix.some((one) => one.hasDocumentedAnomalies) && { allowDocumented: true }),
    ...profile.chooseTimeouts(
      CLIENT_TIMEOUT_FAILOVERS[isPatient ? 'long' : 'short'],
      // The first trial needs free clients to see a failover.
      isPatient && !isFirst && target.hasLeader !== true ? LONG_TIMEOUT_NS : undefined,
    ),
  };
}

/** Raises the timeouts among the client options to `DrawnRounds.patienceNs`. */
export function addPatience(client: ReplayOptions, patienceNs: number | undefined): ReplayOptions {
  if (patienceNs === undefined) return client;
  const raise = (timeout: string | undefined, leastNs: number): string =>
    `${Math.ceil(Math.max(parseDuration(timeout ?? '') ?? 0, leastNs) / SECOND)}s`;
  return {
    ...client,
    operationTimeout: raise(client.operationTimeout, patienceNs),
    progressTimeout: raise(client.progressTimeout, PROGRESS_CLIENT_TIMEOUTS * patienceNs),
  };
}

function usesSessions(mix: WorkloadMix, sessions: boolean | undefined): boolean {
  return sessions === true || mix.some(({ workload }) => workload.inSessions === true);
}

export function drawLoad(
  profile: StoreProfile,
  { nodes, sessions }: { readonly nodes: number; readonly sessions: boolean | undefined },
  mix: WorkloadMix,
  load: TrialLoad,
  random: SeededRandomGenerator,
): ReplayOptions {
  const { probability, rates, costlyClients } = OPEN_LOOP;
  const { hasCostlyClients = false, isHeavy = false } = mix[0].system.target;
  const cheapClients = usesSessions(mix, sessions) ? OPEN_LOOP_SESSION_CLIENTS : OPEN_LOOP.clients;
  // A single node has no second leader that needs free clients, and its races need contention.
  const isAlone = nodes === 1;
  const clients = hasCostlyClients || isAlone ? costlyClients : cheapClients;
  // Each workload needs two clients.
  const atLeastTwoEach = (count: number): string => String(Math.max(count, 2 * mix.length));
  if (load === 'few-writers') return { concurrency: atLeastTwoEach(FEW_WRITERS) };
  if (load === 'fill') return { concurrency: atLeastTwoEach(Math.max(FILLING_CLIENTS, nodes)) };
  if (load === 'crowd' || load === 'slow-crowd' || load === 'readers') {
    const crowd = CROWDS[load];
    const concurrency = atLeastTwoEach(Math.min(clients, random.pick<number>(crowd.clients)));
    return isHeavy ? { concurrency } : { concurrency, rate: `${crowd.rate}/s` };
  }
  const isOpen = load === 'open' || (load === 'any' && !isAlone && random.float() < probability);
  if (!isOpen || isHeavy) {
    const { perNode, perWritingNode, perWorkloadMin, perWorkloadAlone } = CLOSED_LOOP_CLIENTS;
    const each = load === 'writes' ? perWritingNode : random.pick(perNode);
    const perWorkload = isAlone ? perWorkloadAlone : perWorkloadMin;
    return { concurrency: String(Math.max(perWorkload * mix.length, nodes * each)) };
  }
  const least = OPEN_LOOP_RATE_PER_WORKLOAD_MIN;
  const wanted = Math.max(
    least * mix.length,
    load === 'open' ? Math.max(...rates) : random.pick(rates),
  );
  const { okPerSecond } = profile.measurements;
  // The trials beside the calibration must neither overload the store nor lower the measured throughput.
  const most =
    okPerSecond === undefined ? Math.min(...rates) : OPEN_LOOP_THROUGHPUT_SHARE * okPerSecond;
  const rate = Math.max(least, Math.min(wanted, Math.round(most)));
  return { concurrency: atLeastTwoEach(clients), rate: `${rate}/s` };
}

export function chooseContendedLoad(mix: WorkloadMix): ReplayOptions {
  const { least, perWorkload } = CONTENDED_CLIENTS;
  return { concurrency: String(Math.max(least, perWorkload * mix.length)) };
}

export function drawKeyOperations(
  mix: WorkloadMix,
  load: TrialLoad,
  random: SeededRandomGenerator,
): string {
  const { filled, few, watched, many } = KEY_OPERATIONS;
  // Each key gets one large value.
  if (load === 'fill') return filled;
  // A watch needs a key that its client has seen before.
  const hasWatches = mix.some(({ workload }) => workload.functions.includes('watch'));
  return hasWatches ? watched : load === 'open' ? few : random.pick([few, many]);
}
