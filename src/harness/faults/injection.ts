import type { Json } from '../../../checker/index.ts';
import type { Clock } from '../../contracts/clock.ts';
import type {
  AdminRequest,
  Cluster,
  DiskFault,
  DiskLook,
  HookCall,
} from '../../contracts/cluster.ts';
import type { SeenFault } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import type {
  ClusterView,
  Nemesis,
  NemesisShape,
  PlannedFault,
  ResolvedFault,
} from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { firstError } from '../../lib/first-error.ts';
import { UserError } from '../../lib/user-error.ts';
import type { ElectionEvidence, FaultRecord, LinkEvidence } from '../../contracts/fault-record.ts';
import { hasShown } from '../gates/faults.ts';
import type { VictimOperationCounter } from './victim-operations.ts';
import { LinkWatch } from './link-watch.ts';
import type { ClusterObservations } from '../observer.ts';
import { openPaths } from './open-paths.ts';
import { requestsOf, type SteeringEvidence, SteeringWatch } from './steering-watch.ts';
import { errorMessage } from '../../lib/text.ts';

/**
 * How long a cut lasts after the election. Both sides then serve clients, so that a stale side is
 * caught.
 */
const BOTH_SIDES_SERVE_NS = 2 * SECOND;
/**
 * When a busy machine injects a scheduled fault late, the fault is shortened to heal on time, by
 * this much at most.
 */
const LATE_NS_MAX = 100 * MILLISECOND;
/** How often a fault that has lasted long enough is checked for evidence that it works. */
const LOOK_NS = 50 * MILLISECOND;
/**
 * How much longer a fault lasts after it was held for its evidence. It then shows the same evidence
 * when a schedule repeats it at these times, exact to 100 ms.
 */
const MARGIN_NS = 200 * MILLISECOND;
/**
 * How many election timeouts a fault is held for its evidence, at most. Split votes may need a few.
 */
export const ELECTION_TIMEOUTS_MAX = 5;

/** What it takes to inject a fault and to collect evidence that it works. */
export interface InjectionPorts {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly observer: ClusterObservations;
  /**
   * Writes an event of the nemesis to the history.
   *
   * @returns the time of the event
   */
  readonly recordEvent: (f: string, value: Json) => number;
  readonly windows: VictimOperationCounter;
  /** Longest time that a healthy cluster needs to notice a dead leader. */
  readonly electionTimeoutNsMax: number;
  /** See `Target.answersAlone`. */
  readonly answersAlone?: boolean | undefined;
  /** When the clients began. The times of the plan count from there. */
  readonly beganNs: number;
  /** Told when a fault begins, just before its injection, and when its heal is complete. */
  readonly phases?: FaultListener;
}

/** Wants to know when faults are in force. Times are in nanoseconds since the run began. */
export interface FaultListener {
  /** @param name - kind and shape of the fault, such as `partition:leader-minority` */
  began(fault: number, name: string, timeNs: number): void;
  healed(fault: number, timeNs: number): void;
}

/** A planned fault, and the nemesis that injects it. */
export interface PlannedStep {
  readonly fault: number;
  readonly planned: PlannedFault;
  readonly nemesis: Nemesis;
  readonly shape: NemesisShape;
}

/** Which nodes a fault will hit, and what was known when they were chosen. */
export interface Hit {
  readonly resolved: ResolvedFault;
  /** Highest term seen when the victims were chosen. */
  readonly termBefore: number;
  /** Earliest time of the injection. A scheduled fault is prepared a little before its time. */
  readonly notBeforeNs?: number;
}

/** What is known of an injected fault before the operations of its victims have been counted. */
export type InjectedProgress = Omit<
  Extract<FaultRecord, { outcome: 'injected' }>,
  'victimOperations' | 'otherOperations' | 'asked'
>;

/** What collects evidence while a fault is in force. */
interface Watches {
  readonly links: LinkWatch | undefined;
  readonly steering: SteeringWatch | undefined;
}

/** What happened to a fault. Times are in nanoseconds since the run began. */
interface Seen {
  readonly begunNs: number;
  readonly startedNs: number;
  readonly releasedNs: number;
  readonly healedNs: number;
  readonly election: ElectionEvidence | null;
  readonly links: LinkEvidence | undefined;
  readonly steering: SteeringEvidence | undefined;
}

/** Whether any of these nodes is not a victim. */
export function hasOthers(nodes: readonly NodeId[], victims: readonly string[]): boolean {
  return nodes.some((node) => !victims.includes(node));
}

export function nameOf({ fault, planned: { kind, shape } }: PlannedStep): {
  readonly fault: number;
  readonly kind: string;
  readonly shape: string;
} {
  return { fault, kind, shape };
}

/** One fault, from its injection to its heal. */
export class FaultInjection {
  readonly #ports: InjectionPorts;
  readonly #step: PlannedStep;
  readonly #hit: Hit;
  readonly #onActive: { readonly begin: () => void; readonly end: () => void };
  readonly #pidsBefore: readonly (number | undefined)[];
  readonly #before: ClusterView;
  #seen: Seen | undefined;
  #hook: readonly HookCall[] | undefined;
  /** The injected fault, if it can report what happens to its victims. */
  #witness: SeenFault | undefined;
  /** All requests that the fault sent to the cluster, those of its heal included. */
  #requests: readonly AdminRequest[] | undefined;
  #disks: readonly DiskLook[] | undefined;

  /** @param onActive - told when the fault is in force, and when its heal begins */
  constructor(
    ports: InjectionPorts,
    step: PlannedStep,
    hit: Hit,
    onActive: { readonly begin: () => void; readonly end: () => void },
  ) {
    this.#onActive = onActive;
    this.#ports = ports;
    this.#step = step;
    this.#hit = hit;
    this.#pidsBefore = this.#pids();
    this.#before = ports.observer.view();
  }

  /**
   * Injects the fault, holds it and heals it. It also heals when an error ends the holding.
   *
   * @param signal - ends the holding early
   * @returns false when `signal` aborted before the injection, so that nothing was injected
   * @throws UserError (`infrastructure`, GONG-E034) when the fault does not take effect or does not
   *   heal
   */
  async run(signal: AbortSignal): Promise<boolean> {
    const { clock, cluster, observer, recordEvent, windows, phases } = this.#ports;
    const { resolved, notBeforeNs = 0 } = this.#hit;
    const { fault, planned, nemesis } = this.#step;
    const watch = await this.#watchLinks();
    await clock.sleep(Math.max(0, notBeforeNs - clock.now()), signal);
    if (signal.aborted) return false;
    await using healing = new AsyncDisposableStack();
    // Count from before the injection: a cut already works a moment before this is known.
    const begunNs = clock.now();
    phases?.began(fault, `${planned.kind}:${planned.shape}`, begunNs);
    healing.defer(() => phases?.healed(fault, clock.now()));
    const injected = await this.#explained('take effect', () =>
      nemesis.inject(cluster, resolved, planned.shape, clock),
    );
    if ('seen' in injected) this.#witness = injected as SeenFault;
    healing.defer(async () => {
      const calls = 'calls' in injected ? (injected as Hooked).calls : undefined;
      const requests = requestsOf(injected);
      const looks = 'looks' in injected ? (injected as DiskFault).looks : undefined;
      try {
        await this.#explained('heal', async () => injected[Symbol.asyncDispose]());
      } finally {
        if (calls !== undefined) this.#hook = [...calls];
        if (requests !== undefined) this.#requests = [...requests];
        if (looks !== undefined) this.#disks = [...looks];
      }
    });
    this.#onActive.begin();
    healing.defer(() => this.#onActive.end());
    const { victims, value } = resolved;
    const fields = isRecord(value) ? value : { value };
    const start = { phase: 'start', fault, shape: planned.shape, victims, ...fields };
    const startedNs = recordEvent(planned.kind, start);
    windows.open(fault, { victims, startedNs, ...this.#lookedFor() });
    await this.#explained('take effect', async () => watch?.isInForce());
    const steering = await this.#watchSteering(injected);
    const election = await this.#hold({ begunNs, startedNs }, signal);
    if (planned.resolved === undefined)
      await this.#untilShown(startedNs, { links: watch, steering }, signal);
    const releasedNs = clock.now();
    const links = await this.#linksSeen(watch);
    await this.#lookAtVictims();
    if (steering !== undefined) await observer.refresh();
    const healedNs = clock.now();
    windows.close(fault, healedNs);
    const seen = { begunNs, startedNs, releasedNs, healedNs, election, links };
    this.#seen = { ...seen, steering: steering?.evidence() };
    return true;
  }

  /** The record of the fault, even if it did not heal; undefined when it never took effect. */
  progress(): InjectedProgress | undefined {
    return this.#seen === undefined ? undefined : this.#record(this.#seen);
  }

  #record(seen: Seen): InjectedProgress {
    const { victims, leader, value } = this.#hit.resolved;
    const pidsAfter = this.#pids();
    return {
      ...nameOf(this.#step),
      outcome: 'injected',
      victims,
      leader: leader ?? null,
      leaderBefore: this.#before.leader ?? null,
      voters: this.#before.voters,
      ...(this.#before.roles && { roles: this.#before.roles }),
      ...(this.#ports.answersAlone === true && { answersAlone: true }),
      value,
      atNs: seen.begunNs - this.#ports.beganNs,
      durationNs: seen.releasedNs - seen.begunNs,
      injectionNs: seen.startedNs - seen.begunNs,
      startedNs: seen.startedNs,
      healedNs: seen.healedNs,
      required: requiredOf(this.#step).map(({ name }) => name),
      election: seen.election,
      processes: victims.map((node, i) => ({
        node,
        pidBefore: this.#pidsBefore[i] ?? null,
        pidAfter: pidsAfter[i] ?? null,
      })),
      ...(seen.links === undefined ? {} : { links: seen.links }),
      ...(this.#hook === undefined ? {} : { hook: this.#hook }),
      ...seen.steering,
      ...(this.#requests === undefined ? {} : { requests: this.#requests }),
      ...(this.#disks === undefined ? {} : { disks: this.#disks }),
      ...(this.#witness === undefined ? {} : { seen: [...this.#witness.seen] }),
    };
  }

  /**
   * What to look for in operations besides their outcome: which nodes still reach each other, and
   * how much a slow link must delay them.
   */
  #lookedFor() {
    const { nemesis, shape } = this.#step;
    const { resolved } = this.#hit;
    const isCut = shape.evidence.some(({ isOfCut }) => isOfCut === true);
    const links = isCut ? nemesis.links?.(resolved) : undefined;
    const { nodes } = this.#ports.cluster;
    return {
      reaches: links === undefined ? undefined : openPaths(nodes, links),
      delayNs: shape.evidence
        .find(({ delayNs }) => delayNs !== undefined)
        ?.delayNs?.(resolved.value),
    };
  }

  /** Watches the links that the fault acts on; undefined when it acts on none. */
  async #watchLinks(): Promise<LinkWatch | undefined> {
    const control = this.#ports.cluster.links;
    const links = this.#step.nemesis.links?.(this.#hit.resolved);
    if (control === undefined || links === undefined) return undefined;
    return this.#explained('take effect', () => LinkWatch.begin(control, links));
  }

  /**
   * Watches the change that the fault requests from the cluster; undefined when it requests none.
   */
  async #watchSteering(injected: AsyncDisposable): Promise<SteeringWatch | undefined> {
    const requests = requestsOf(injected);
    if (requests === undefined) return undefined;
    const watch = new SteeringWatch(this.#ports.observer, requests, this.#before.voters);
    await watch.isInForce();
    return watch;
  }

  /**
   * Holds the fault for its duration. A fault that must cause an election is held until the
   * election is seen: otherwise a split vote would fail the run at random. A scheduled fault ends
   * when the schedule says.
   */
  async #hold(
    { begunNs, startedNs }: { readonly begunNs: number; readonly startedNs: number },
    signal: AbortSignal,
  ): Promise<ElectionEvidence | null> {
    const { clock, observer, electionTimeoutNsMax } = this.#ports;
    const { planned } = this.#step;
    const { termBefore, resolved } = this.#hit;
    const query = { sinceNs: begunNs, termBefore, victims: resolved.victims };
    const election = (): ElectionEvidence | undefined => observer.election(query);
    if (planned.resolved !== undefined) {
      // Heal on time even if the injection was a little late, but do not make the fault much
      // shorter for that.
      const lateNs = Math.min(begunNs - (this.#hit.notBeforeNs ?? begunNs), LATE_NS_MAX);
      const endNs = begunNs + planned.durationNs - lateNs;
      await clock.sleep(Math.max(0, endNs - clock.now()), signal);
      await this.#untilDone(signal);
      return election() ?? null;
    }
    await clock.sleep(planned.durationNs, signal);
    await this.#untilDone(signal);
    const required = requiredOf(this.#step);
    if (!required.some(({ isElection }) => isElection === true)) return election() ?? null;
    const leftNs = startedNs + ELECTION_TIMEOUTS_MAX * electionTimeoutNsMax - clock.now();
    await observer.until(() => election() !== undefined, leftNs, signal);
    const seen = election();
    if (seen === undefined) return null;
    if (required.some(({ isOfCut }) => isOfCut === true)) {
      await clock.sleep(Math.max(0, seen.atNs + BOTH_SIDES_SERVE_NS - clock.now()), signal);
    }
    return seen;
  }

  /** Waits for the last step of a fault that is a series of steps. */
  async #untilDone(signal: AbortSignal): Promise<void> {
    const done = this.#witness?.done;
    if (done === undefined || signal.aborted) return;
    const aborted = Promise.withResolvers<void>();
    const abort = (): void => aborted.resolve();
    signal.addEventListener('abort', abort, { once: true });
    await Promise.race([done, aborted.promise]);
    signal.removeEventListener('abort', abort);
  }

  /**
   * Holds a planned fault until there is evidence that it works. With few clients, at a low rate or
   * on a busy machine, a short fault may end before any client has asked its victims. That would
   * fail the run at random.
   */
  async #untilShown(startedNs: number, watches: Watches, signal: AbortSignal): Promise<void> {
    const { clock, electionTimeoutNsMax } = this.#ports;
    const deadlineNs = startedNs + ELECTION_TIMEOUTS_MAX * electionTimeoutNsMax;
    for (let looks = 0; !signal.aborted && clock.now() < deadlineNs; looks++) {
      if (await this.#hasShown(startedNs, watches)) {
        if (looks > 0) await clock.sleep(MARGIN_NS, signal);
        return;
      }
      await clock.sleep(Math.min(LOOK_NS, Math.max(0, deadlineNs - clock.now())), signal);
    }
  }

  async #hasShown(startedNs: number, watches: Watches): Promise<boolean> {
    const { clock, windows } = this.#ports;
    const { fault } = this.#step;
    const links = await this.#linksSeen(watches.links);
    const steering = watches.steering?.evidence();
    await this.#lookAtVictims();
    const nowNs = clock.now();
    const { victims: victimOperations, others, asked } = windows.soFar(fault, nowNs);
    const seen = { begunNs: startedNs, startedNs, releasedNs: nowNs, healedNs: nowNs };
    const shown = this.#record({ ...seen, election: null, links, steering });
    const record = { ...shown, victimOperations, asked };
    return hasShown(
      hasOthers(this.#before.voters, record.victims)
        ? { ...record, otherOperations: others }
        : record,
      requiredOf(this.#step),
    );
  }

  async #lookAtVictims(): Promise<void> {
    await this.#explained('show in its victims', async () => this.#witness?.look?.());
  }

  #linksSeen(watch: LinkWatch | undefined): Promise<LinkEvidence | undefined> {
    const { victims } = this.#hit.resolved;
    return this.#explained('show in the links', async () => watch?.evidence(victims));
  }

  #pids(): (number | undefined)[] {
    const { processes } = this.#ports.cluster;
    return this.#hit.resolved.victims.map((node: NodeId) => processes?.pid(node));
  }

  /** Gives an error of the cluster a code and a next step, unless it already has them. */
  async #explained<T>(
    what: 'take effect' | 'show in the links' | 'show in its victims' | 'heal',
    act: () => Promise<T>,
  ): Promise<T> {
    try {
      return await act();
    } catch (error) {
      const cause = firstError(error);
      if (cause instanceof UserError) throw cause;
      const { fault, kind, shape } = nameOf(this.#step);
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E034',
        what: `fault ${fault + 1} (${kind}:${shape}) did not ${what}`,
        why: errorMessage(cause),
        fix: 'look into the logs of the nodes, and run again',
        cause,
      });
    }
  }
}

/** A fault that runs a script, and reports its calls and their output. */
interface Hooked {
  readonly calls: readonly HookCall[];
}

/**
 * The evidence that a fault must leave. A scheduled fault hits the nodes that it names, whoever
 * leads, so it need not cause an election.
 */
function requiredOf({ planned, shape }: PlannedStep): NemesisShape['evidence'] {
  return planned.resolved === undefined
    ? shape.evidence
    : shape.evidence.filter(({ isElection }) => isElection !== true);
}

function isRecord(value: Json): value is { readonly [key: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
