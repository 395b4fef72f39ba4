import path from 'node:path';
import type { HistoryEvent } from '../../../../checker/index.ts';
import type { InjectedFault } from '../../../contracts/evidence.ts';
import type { ReadModeResult } from '../../../experiments/stale/read-modes.ts';
import type { RunJson } from '../../../report/json.ts';
import { startMockApiServer } from '../../../targets/kubernetes/testing/mock-api-server.ts';
import { createTempDirectory, gong, readJsonLines } from '../gong.ts';
import { Inconclusive } from '../inconclusive.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { buildRunArgs, KUBERNETES_FAULTS, TRACK_RECORD_CASES } from '../track-record/cases.ts';

/** Two API servers suffice for both sides of a partition, and start sooner. */
const SHORT_FORM_FLAGS = '--nodes 5 --nemesis-interval 2.5s --duration 18s'.split(' ');

export const kubernetes: Scenario = {
  name: 'kubernetes',
  promise:
    'consistent reads of Kubernetes pass ten seeds with partitions, kills and pauses of both ' +
    'roles; cached reads are found stale five times of five',
  isQuiet: true,
  needs: ['kubernetes'],
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    for (const one of TRACK_RECORD_CASES.filter(({ target }) => target === 'kubernetes')) {
      const { name, finding } = one;
      for (let seed = 1; seed <= (isShort ? 1 : finding ? 5 : 10); seed++) {
        const args = [...buildRunArgs(one), ...(isShort ? SHORT_FORM_FLAGS : []), `--seed=${seed}`];
        const { verdict, faults, program } = await run(args, results.path, id, finding ? 1 : 0);
        must(verdict !== null && finding?.isIn(verdict) !== false, `${name}: no ${finding?.name}`);
        const hits = new Set(
          faults.flatMap((fault) => (fault.outcome === 'injected' ? listHits(fault) : [])),
        );
        must(
          finding !== undefined || hits.size === 6,
          `the faults hit only ${[...hits].join(', ')}`,
        );
        log(
          `${name} (${program?.version}), seed ${seed}: ${verdict.completed} operations, ` +
            `${verdict.stale.total} stale reads; faults: ${[...hits].join(', ') || 'none'}`,
        );
      }
    }
    // Every default hunt has a trial whose clients reach the API servers through a proxy.
    const proxied =
      'run --target kubernetes --nemesis disconnect --nemesis-interval 3s --duration 8s --seed 1';
    await run([...proxied.split(' '), '--rate', '100/s'], results.path, id, 0);
  },
};

/**
 * The clusters, with the counts that must not be zero. Only the watch cache sends bookmarks. Without
 * it, compaction ends watches with 410 Gone. Among mixed faults, the kill of an API server is too
 * rare to meet an informer reliably, so one cluster gets no other fault.
 */
const WATCH_CLUSTERS = [
  ['kill:role=apiserver --nemesis-interval 2.5s', '--set kubernetes.watchCache=true', ['restart']],
  [KUBERNETES_FAULTS, '--set kubernetes.watchCache=true', ['failover', 'bookmarks']],
  [
    KUBERNETES_FAULTS,
    '--set kubernetes.watchCache=false --set kubernetes.compactionInterval=1s',
    ['failover', 'expired'],
  ],
] as const;

export const kubernetesWatch: Scenario = {
  name: 'kubernetes-watch',
  promise:
    'watches lose, repeat and reorder no event across restarts of API servers and failovers of ' +
    'etcd; a dropped event is caught, and a run without a resumed watch proves nothing',
  nightlyOnly: 'the tests of the target run its informers against a mock API server',
  async run(context) {
    const { isShort, id, log } = context;
    await using results = await createTempDirectory();
    await checkMockServers(context, results.path);
    if (!(await context.has('kubernetes'))) return;
    const common = 'run --target kubernetes --duration 35s';
    for (const [faults, settings, required] of WATCH_CLUSTERS) {
      const flags = `--nemesis ${faults} ${settings}`;
      const totals = { restart: 0, failover: 0, expired: 0, bookmarks: 0 };
      for (let seed = 1; seed <= (isShort ? 1 : 3); seed++) {
        const args = `${common} --workload informer ${flags} --seed ${seed}`.split(' ');
        const ended = await run(args, results.path, id, 0);
        const { restart, failover } = countInformersAcrossFaults(ended);
        const { expiredWatches = 0, bookmarks = 0 } = ended.statistics?.events ?? {};
        totals.restart += restart;
        totals.failover += failover;
        totals.expired += expiredWatches;
        totals.bookmarks += bookmarks;
        log(
          `${flags}, seed ${seed}: ${JSON.stringify(ended.statistics?.events)}; ${restart} informers ` +
            `crossed the kill of their API server, ${failover} an election`,
        );
      }
      if (required.some((name) => totals[name] === 0))
        throw new Inconclusive(`too few of ${JSON.stringify(totals)}`);
    }
    const leases = await run(
      `${common} --nemesis ${KUBERNETES_FAULTS} --workload leader-election --seed 1`.split(' '),
      results.path,
      id,
      0,
    );
    log(`Leases: ${JSON.stringify(leases.statistics?.events)}`);
  },
};

export const kubernetesReadModes: Scenario = {
  name: 'kubernetes-read-modes',
  promise: 'one table shows the cost and the staleness of both read modes of Kubernetes',
  nightlyOnly: 'kubernetes performs a run in each read mode',
  needs: ['kubernetes'],
  async run({ id, log }) {
    await using results = await createTempDirectory();
    const args = 'stale --target kubernetes --read-modes all --json'.split(' ');
    const { stdout } = await gong([...args, '--results-dir', results.path], { id, exit: 0 });
    const { readModes } = JSON.parse(stdout) as { readonly readModes: readonly ReadModeResult[] };
    must(readModes.length === 2, 'not every mode was run');
    for (const { readMode, reads, stale, staleMaxNs, readP50Ns } of readModes) {
      log(
        `${readMode}: ${stale} of ${reads} reads stale, by ${staleMaxNs} ns; p50 ${readP50Ns} ns`,
      );
      must(
        readP50Ns !== null && stale > 0 === (readMode === 'cached'),
        `wrong row for ${readMode}`,
      );
    }
  },
};

async function run(args: readonly string[], resultsDir: string, id: string, exit: number) {
  const { stdout } = await gong([...args, '--results-dir', resultsDir, '--json', '--no-html'], {
    id,
    exit,
  });
  return JSON.parse(stdout) as RunJson;
}

function listHits({ kind, victims, roles }: InjectedFault): readonly string[] {
  return victims.map((node) => `${kind} of ${roles?.[node]?.name}`);
}

async function checkMockServers({ id, log }: ScenarioContext, resultsDir: string): Promise<void> {
  let events = 0;
  await using correct = await startMockApiServer();
  await using dropping = await startMockApiServer({
    eventsPerWatch: 40,
    // The first key gets the most operations, so its informers finish within the run.
    deliver: (event) =>
      event.object.metadata.name.includes('-k0.') && ++events === 10 ? [] : [event],
  });
  const args = 'run --target kubernetes --workload informer --duration 5s --rate 300/s --endpoints';
  const { gateFailures } = await run([...args.split(' '), correct.url], resultsDir, id, 5);
  must(gateFailures.map(({ gate }) => gate).join() === 'resumed-watch', 'another gate failed');
  log(`no watch was resumed: ${gateFailures[0]?.sentence}`);
  const { verdict } = await run([...args.split(' '), dropping.url], resultsDir, id, 1);
  log(`one event was dropped: ${verdict?.failures[0]?.sentence}`);
}

/** Counts the informers that received events both before a fault and after its start or its election. */
function countInformersAcrossFaults({ directory, faults }: RunJson) {
  const history = readJsonLines(path.join(directory, 'history.jsonl')) as readonly HistoryEvent[];
  const invoked = new Map<unknown, HistoryEvent>();
  const watches = history.flatMap((event) => {
    if (event.type === 'invoke') invoked.set(event.process, event);
    const { events = [] } = (event.value ?? {}) as { events?: readonly object[] };
    if (event.type !== 'ok' || !events.some((one) => 'mod' in one)) return [];
    const { value, time: fromNs = 0 } = invoked.get(event.process) ?? {};
    const { informer } = value as { informer?: number };
    const { key, node, time: toNs } = event;
    return informer === undefined ? [] : { id: `${key} ${informer}`, node, fromNs, toNs };
  });
  const informers = [...Map.groupBy(watches, ({ id }) => id).values()];
  const injected = faults.filter((fault) => fault.outcome === 'injected');
  const count = (crosses: (own: typeof watches, fault: InjectedFault) => boolean): number =>
    informers.filter((own) => injected.some((fault) => crosses(own, fault))).length;
  return {
    restart: count((own, { kind, victims, startedNs, injectionNs = 0 }) => {
      const isOnVictim = (node: unknown): boolean => victims.some((victim) => victim === node);
      // An informer often moves to another API server before Gong has confirmed the kill.
      const requestedNs = startedNs - injectionNs;
      const last = own.findLast(({ toNs }) => toNs < requestedNs);
      const isResumed = own.some(
        ({ node, fromNs }) => fromNs > (isOnVictim(node) ? startedNs : requestedNs),
      );
      return kind === 'kill' && isOnVictim(last?.node) && isResumed;
    }),
    failover: count(
      (own, { startedNs, election }) =>
        own.some(({ toNs }) => toNs < startedNs) &&
        own.some(({ fromNs }) => fromNs > (election?.atNs ?? Infinity)),
    ),
  };
}
