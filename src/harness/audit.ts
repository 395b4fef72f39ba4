import type { Invocation } from '../contracts/client.ts';
import type { NodeId } from '../contracts/names.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { defined } from '../lib/assert.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { formatDuration, SECOND } from '../lib/duration.ts';
import { excludeFrontends, selectServingNodes } from '../lib/roles.ts';
import { plural } from '../lib/text.ts';
import type { AuditOmission, AuditRecord, AuditRound, AuditTerms } from '../results/audit.ts';
import { computeFailoverWaits, type FailoverTimeouts } from './faults/goal-pursuit.ts';
import { leavesMajority } from './faults/goal.ts';
import type { NemesisRunner } from './faults/runner.ts';
import { assignRoundRobin } from './interpreter/placement.ts';
import { LogicalClient } from './interpreter/logical-client.ts';
import type { ClientDependencies } from './interpreter/ports.ts';
import type { LostWriteProber } from './loss-check.ts';
import type { MarkerKeys } from './marker-keys.ts';
import type { ClusterStatusPoller } from './observer.ts';
import type { LateWorkRounds } from './late-work.ts';

/** A round may take this long, or as long as the final reads took. */
const ROUND_NS_MIN = 3 * SECOND;
const CATCH_UP_NS_MAX = 5 * SECOND;
/** A store with weak reads may serve its old state while it replays its log after a restart. */
const RESTART_CONVERGE_NS = 15 * SECOND;
/** A killed node gets this long to catch up, if its status does not show its progress. */
const BLIND_CATCH_UP_NS = SECOND;
/** The audit gives up after this many elections in a row of nodes that have already led. */
const REPEATED_LEADERS_MAX = 2;

type AuditFault = Pick<PlannedFault, 'kind' | 'shape'>;

/** The faults that an audit may inject. */
export interface AuditPlan {
  /** The fault that deposes a leader; undefined if that step is omitted. */
  readonly isolation:
    | (AuditFault & { readonly mayOverlap: boolean; readonly isKill?: boolean })
    | undefined;
  /** The fault that restarts all nodes; undefined if that step is omitted. */
  readonly restart: AuditFault | undefined;
  readonly omitted: readonly AuditOmission[];
  /** Absent if the workloads allow no audit. */
  readonly terms?: AuditTerms;
}

/** The clients and the keys of one workload. */
export interface AuditedWorkload extends ClientDependencies {
  /** If true, a missing write ends the audit, because later reads could not prove a divergence. */
  readonly hasWeakReads: boolean;
  readonly losses: LostWriteProber;
  readonly markers: MarkerKeys | undefined;
  /** The final reads of the workload, and the time that all final reads took. */
  readonly finalReads: { readonly invocations: readonly Invocation[]; readonly tookNs: number };
  /** Whether only the leader accepts the reads. */
  readonly needsLeader: boolean;
  readonly convergeNs: number;
  /** Undefined unless the workload allows late work. */
  readonly lateWork: LateWorkRounds | undefined;
  /** Whether the checker has already found a violation. */
  readonly hasViolation: () => boolean;
}

export interface AuditOptions extends FailoverTimeouts, Pick<ClientDependencies, 'clock'> {
  readonly plan: AuditPlan;
  readonly observer: ClusterStatusPoller;
  readonly nemesis: Pick<NemesisRunner, 'injectForAudit' | 'hasWaitedInVain'>;
  readonly workloads: readonly AuditedWorkload[];
  /** How long the nodes may take to settle after a heal or a restart. */
  readonly settleNs: number;
  readonly signal: AbortSignal;
}

/** The progress of one workload's audit. */
interface Reader extends AuditedWorkload {
  readonly rounds: AuditRound[];
  readonly omitted: AuditOmission[];
  readonly failures: string[];
  hasMissedWrites: boolean;
  hasLeft: boolean;
}

/** An active fault that keeps one node apart from the others. */
interface Isolation extends AsyncDisposable {
  readonly node: NodeId;
}

/**
 * Reads the retained keys under each node that can be made leader, restarts all nodes, and does so
 * again. The final reads of most stores show only the state of the last leader, so a replica that
 * has diverged, or whose files are damaged, would go unnoticed.
 *
 * All workloads read under the same faults. One that has a violation leaves, and the others go on.
 */
export class Audit {
  readonly #options: AuditOptions;
  readonly #firstLeader: string | null;
  readonly #readers: readonly Reader[];
  /** Whether a successor of an isolated leader has accepted a write. */
  #hasFailedOver = false;
  #isAfterRestart = false;

  constructor(options: AuditOptions) {
    this.#options = options;
    this.#firstLeader = options.observer.leader() ?? null;
    this.#readers = options.workloads.map((one) => ({
      ...one,
      rounds: [],
      omitted: [...options.plan.omitted],
      failures: [],
      hasMissedWrites: one.losses.hasMissingWrites,
      hasLeft: false,
    }));
  }

  /** The rounds so far, for each workload. */
  get records(): readonly AuditRecord[] {
    const firstLeader = this.#firstLeader;
    return this.#readers.map(({ rounds, omitted, failures }) => ({
      firstLeader,
      rounds,
      omitted,
      failures,
    }));
  }

  /** @throws UserError (`infrastructure`, GONG-E034) if a fault does not take effect or heal */
  async run(): Promise<void> {
    const { plan, observer, nemesis, settleNs, signal } = this.#options;
    const lost = observer.voters.find((node) => observer.isLost(node));
    if (lost !== undefined) {
      const why = `${lost} did not recover from the damage to its files`;
      for (const { omitted } of this.#readers)
        omitted.push({ step: 'change-leader', why }, { step: 'restart', why });
      return;
    }
    for (const { lateWork } of this.#readers) lateWork?.endRound();
    const hasChangedLeader = await this.#changeLeaders();
    if (plan.restart === undefined || signal.aborted) return;
    for (const one of this.#readers) {
      one.hasLeft = one.hasMissedWrites || one.hasViolation();
      if (one.hasLeft) one.omitted.push({ step: 'restart', why: 'the run had found a violation' });
    }
    if (this.#isOver) return;
    const responding = observer.voters.filter(
      (node) => observer.status(node) !== undefined && !observer.isDamaged(node),
    );
    await (
      await nemesis.injectForAudit(plan.restart, observer.voters, signal)
    )[Symbol.asyncDispose]();
    this.#isAfterRestart = true;
    await this.#waitUntilSettled();
    const silent = responding.filter((node) => observer.status(node) === undefined);
    const afterRestart = `within ${formatDuration(settleNs)} of the restart of all nodes`;
    const readers = this.#active;
    await this.#forEachActive(async (one) => {
      const isServing = await this.#waitForWrite(one, [], settleNs);
      if (signal.aborted) return;
      if (silent.length > 0)
        one.failures.push(`${silent.join(', ')} did not respond ${afterRestart}`);
      else if (!isServing) one.failures.push(`it accepted no write ${afterRestart}`);
      // A weak read of a store that has not recovered shows no loss.
      await this.#readKeys(one, [], one.needsLeader, { canRead: isServing || !one.hasWeakReads });
    });
    for (const one of readers) one.hasLeft = one.failures.length > 0;
    if (hasChangedLeader) await this.#changeLeaders();
  }

  /** The workloads whose audit continues. */
  get #active(): readonly Reader[] {
    return this.#readers.filter(
      (one) => !one.hasLeft && !(one.hasWeakReads && one.hasMissedWrites),
    );
  }

  #forEachActive<T>(step: (reader: Reader) => Promise<T>): Promise<T[]> {
    return awaitAllSettled(this.#active.map(step));
  }

  get #isOver(): boolean {
    return this.#options.signal.aborted || this.#active.length === 0;
  }

  get #hasMissingWrites(): boolean {
    return this.#active.some(({ losses }) => losses.hasMissingWrites);
  }

  #omitLeaderChange(why: string): void {
    for (const { omitted } of this.#active) omitted.push({ step: 'change-leader', why });
  }

  /** Returns false if the store does not serve without one of its nodes. */
  async #changeLeaders(): Promise<boolean> {
    const { plan, observer, nemesis } = this.#options;
    if (plan.isolation === undefined || this.#isOver) return false;
    if (nemesis.hasWaitedInVain) {
      this.#omitLeaderChange('the store did not fail over during the run');
      return false;
    }
    await this.#waitUntilSettled();
    const isolations: Isolation[] = [];
    await using healing = new AsyncDisposableStack();
    healing.defer(() => heal(isolations, () => true));
    const hasLeader = observer.view().hasLeader !== false;
    const why = await (hasLeader
      ? this.#deposeLeaders(isolations)
      : this.#isolateInTurn(isolations));
    if (why !== undefined && !this.#isOver) this.#omitLeaderChange(why);
    return why === undefined;
  }

  #describeNoTakeover(): string {
    const waited = formatDuration(computeFailoverWaits(this.#options).electionNs);
    return `the other nodes did not take over within ${waited} (--failover-timeout)`;
  }

  /** Returns why the store did not serve under a further leader, if it did not. */
  async #deposeLeaders(isolations: Isolation[]): Promise<string | undefined> {
    const { observer } = this.#options;
    const { voters, roles } = observer.view();
    const candidates = excludeFrontends(voters, roles).filter(
      (node) => observer.status(node)?.role !== undefined,
    );
    let leader = observer.leader();
    const led = new Set([leader]);
    let unserved: string | undefined;
    for (let repeats = 0; leader !== undefined && repeats < REPEATED_LEADERS_MAX;) {
      // Another leader must follow one that misses a write, to show whether the write still exists.
      const mustConfirm = this.#hasMissingWrites && repeats === 0;
      if (this.#isOver || (candidates.every((node) => led.has(node)) && !mustConfirm)) break;
      leader = await this.#depose(leader, isolations);
      if (leader === undefined) break;
      const isolated = isolations.map(({ node }) => node);
      const { writeNs } = computeFailoverWaits(this.#options);
      if (!(await this.#waitForService(isolated, writeNs))) {
        // A further leader shows whether the cause is this one, or any isolated node.
        const isLast = unserved !== undefined || this.#hasFailedOver;
        unserved ??= `${leader} was elected and accepted no write within ${formatDuration(writeNs)} (--failover-timeout)`;
        led.add(leader);
        if (isLast) break;
        continue;
      }
      this.#hasFailedOver = true;
      leader = observer.apparentLeader() ?? leader;
      repeats = led.has(leader) ? repeats + 1 : 0;
      if (repeats === 0 || this.#hasMissingWrites) await this.#readRound(isolated, true);
      led.add(leader);
    }
    if (unserved !== undefined && this.#hasFailedOver && !this.#options.signal.aborted)
      for (const one of this.#readers) if (!one.hasLeft) one.failures.push(unserved);
    return unserved ?? (leader === undefined ? this.#describeNoTakeover() : undefined);
  }

  /** Isolates the leader, and returns its successor. */
  async #depose(leader: NodeId, isolations: Isolation[]): Promise<NodeId | undefined> {
    const { clock, observer, signal } = this.#options;
    const [sinceNs, termBefore] = [clock.now(), observer.status(leader)?.term ?? 0];
    await this.#isolate(leader, isolations);
    const query = { sinceNs, termBefore, victims: isolations.map(({ node }) => node) };
    using _probing = observer.probeFaster();
    const { electionNs } = computeFailoverWaits(this.#options);
    await observer.waitUntil(() => observer.findElection(query) !== undefined, electionNs, signal);
    return observer.voters.find((node) => node === observer.findElection(query)?.node);
  }

  /** Without a status, any node may lead, or be the only one that serves some keys. */
  async #isolateInTurn(isolations: Isolation[]): Promise<string | undefined> {
    const { observer } = this.#options;
    const { electionNs } = computeFailoverWaits(this.#options);
    const { voters, roles } = observer.view();
    const unreadable: string[] = [];
    for (const node of voters) {
      // No other node can replace the only node of a role.
      if (this.#isOver || roles?.[node]?.nodes === 1) continue;
      await this.#isolate(node, isolations);
      if (!(await this.#waitForService([node], electionNs))) return this.#describeNoTakeover();
      const readers = this.#active;
      await this.#readRound([node], false, { mustServe: false });
      const failed = readers.flatMap(({ losses }) => losses.failedReads);
      if (failed.length === 0) continue;
      unreadable.push(`${plural(failed.length, 'key')} without ${node}`);
      await heal(isolations, () => true);
      await this.#waitUntilSettled();
      await this.#readRound([], false);
    }
    return unreadable.length === 0 ? undefined : `no node served ${unreadable.join(', or ')}`;
  }

  /**
   * Isolates a node, and keeps as many earlier nodes isolated as a majority allows. The oldest one
   * returns only afterwards: its log is then outdated, so a node that has not led wins the election.
   */
  async #isolate(node: NodeId, isolations: Isolation[]): Promise<void> {
    const { plan, observer, nemesis, clock, signal } = this.#options;
    const fault = defined(plan.isolation, 'the audit has no fault that isolates a node');
    // A store without a leader may shrink its quorum, which the next cut would then split.
    const mayOverlap = fault.mayOverlap && observer.view().hasLeader !== false;
    if (!mayOverlap && isolations.length > 0) {
      await heal(isolations, () => true);
      await this.#waitUntilSettled();
      const isBlind = observer.voters.some(
        (one) => observer.status(one)?.lastApplied === undefined,
      );
      // Without a leader, a shard must first get its second copy again.
      const needsTime = fault.isKill === true || observer.view().hasLeader === false;
      if (isBlind && needsTime) await clock.sleep(BLIND_CATCH_UP_NS, signal);
    }
    const active = await nemesis.injectForAudit(fault, [node], signal);
    isolations.push({ node, [Symbol.asyncDispose]: () => active[Symbol.asyncDispose]() });
    const leavesTooFew = (): boolean =>
      isolations.length > 1 &&
      !leavesMajority(
        isolations.map((one) => one.node),
        observer.view(),
      );
    await heal(isolations, leavesTooFew);
  }

  /** Waits until all nodes respond and have caught up, so that a missing write is no mere lag. */
  async #waitUntilSettled(): Promise<void> {
    const { observer, settleNs, signal } = this.#options;
    using _probing = observer.probeFaster();
    await observer.probeAllNodes();
    await observer.waitUntilSettled(settleNs, signal);
    await observer.waitUntil(() => observer.laggingVoters().length === 0, CATCH_UP_NS_MAX, signal);
  }

  /** @param prefersLeader - whether the leader alone suffices, if it serves clients */
  #selectReaders(isolated: readonly NodeId[], prefersLeader: boolean): readonly NodeId[] {
    const { observer } = this.#options;
    const { voters, roles } = observer.view();
    const nodes = selectServingNodes(voters, roles).filter((node) => !isolated.includes(node));
    const leader = nodes.find((node) => node === observer.apparentLeader());
    return prefersLeader && leader !== undefined ? [leader] : nodes;
  }

  async #waitForService(isolated: readonly NodeId[], withinNs: number): Promise<boolean> {
    const served = await this.#forEachActive((one) => this.#waitForWrite(one, isolated, withinNs));
    return !served.includes(false);
  }

  /** Waits until a write succeeds, after which a leader must have applied all earlier ones. */
  async #waitForWrite(
    reader: Reader,
    isolated: readonly NodeId[],
    withinNs: number,
  ): Promise<boolean> {
    const { clock, signal } = this.#options;
    const { losses, markers, finalReads, pauseAfterFailNs } = reader;
    const deadlineNs = clock.now() + withinNs;
    let attempt = 0;
    const chooseNode = (): NodeId => assignRoundRobin(this.#selectReaders(isolated, true))(attempt);
    await using client = new LogicalClient(reader, chooseNode, losses.nextProcess, 1);
    for (; clock.now() < deadlineNs && !signal.aborted; attempt++) {
      const invocation = markers?.draw() ?? finalReads.invocations[0];
      if (invocation === undefined || (await client.perform(invocation)).type === 'ok') return true;
      await clock.sleep(pauseAfterFailNs, signal);
    }
    return false;
  }

  async #readRound(
    isolated: readonly NodeId[],
    prefersLeader: boolean,
    { mustServe = true } = {},
  ): Promise<void> {
    await this.#forEachActive((one) => this.#readKeys(one, isolated, prefersLeader, { mustServe }));
  }

  async #readKeys(
    reader: Reader,
    isolated: readonly NodeId[],
    prefersLeader: boolean,
    { canRead = true, mustServe = true } = {},
  ): Promise<void> {
    const { clock, observer, signal } = this.#options;
    const { losses, finalReads } = reader;
    const [startNs, leader] = [clock.now(), observer.apparentLeader() ?? null];
    const limitNs = Math.max(ROUND_NS_MIN, finalReads.tookNs);
    const isReplaying = this.#isAfterRestart && reader.hasWeakReads;
    const convergeNs = Math.max(reader.convergeNs, isReplaying ? RESTART_CONVERGE_NS : 0);
    const getOptions = () => ({
      ...reader,
      signal,
      convergeNs,
      nodes: canRead ? this.#selectReaders(isolated, prefersLeader) : [],
    });
    // A restart may cause late work of its own, so its first round waits like the final reads.
    const followsRestart = this.#isAfterRestart && reader.rounds.at(-1)?.isAfterRestart !== true;
    await reader.lateWork?.beginRound(followsRestart, signal);
    let reads = await losses.readAgain(finalReads.invocations, limitNs, getOptions());
    // A read may fail once because of an election, but not for as long as a failover takes.
    const endNs =
      clock.now() + computeFailoverWaits(this.#options)[mustServe ? 'writeNs' : 'electionNs'];
    while (losses.failedReads.length > 0 && clock.now() < endNs && !signal.aborted) {
      await clock.sleep(reader.pauseAfterFailNs, signal);
      reads += await losses.retryFailedReads(limitNs, getOptions());
    }
    await reader.lateWork?.readUntilSettled({ ...getOptions(), firstProcess: losses.nextProcess });
    reader.lateWork?.endRound();
    const failed = losses.failedReads;
    if (failed[0] !== undefined && mustServe && !signal.aborted) {
      const under = leader === null ? '' : ` under ${leader}`;
      const when = this.#isAfterRestart ? ' after the restart of all nodes' : '';
      reader.failures.push(
        `every read of ${plural(failed.length, 'key')} failed${under}${when} (${failed[0].error})`,
      );
    }
    const { hasMissingWrites: missesWrites } = losses;
    reader.hasMissedWrites ||= missesWrites;
    const isAfterRestart = this.#isAfterRestart;
    reader.rounds.push({ startNs, isAfterRestart, leader, isolated, reads, missesWrites });
  }
}

/** Heals the oldest isolations while `isDue` holds. */
async function heal(isolations: Isolation[], isDue: () => boolean): Promise<void> {
  while (isolations.length > 0 && isDue()) await isolations.shift()?.[Symbol.asyncDispose]();
}
