import { getField } from '../../../nemesis/fault-value.ts';
import type {
  CustomFaultReport,
  FaultContext,
  FaultNode,
  NemesisDefinition,
} from '../../contracts/custom-nemesis.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { ActiveFault, ResolvedFault } from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { withErrorLocation } from '../../lib/modules/error-location.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { UserError } from '../../lib/user-error.ts';
import { formatError, formatValue } from '../../targets/file/error-text.ts';
import { type UserCodeBoundary, UserCodeTimeoutError } from '../../targets/file/user-code.ts';
import { CustomFaultControls, type CustomFaultRun } from './custom-controls.ts';
import { ReportedMembers } from './custom-members.ts';
import { addressOf } from '../../lib/endpoint.ts';

const POLL_INTERVAL_NS = 50 * MILLISECOND;
const RETRY_INTERVAL_NS = 200 * MILLISECOND;
/** A replay starts the fault at its recorded time, at which an election may be in progress. */
const LEADER_WAIT_NS = 5 * SECOND;
/** The time before the heal in which a node may exit at the request of the fault. */
const EXIT_WAIT_NS = 500 * MILLISECOND;
/** The share of `--hook-timeout` for which a fault waits for its evidence. */
const EVIDENCE_WAIT_SHARE = 1 / 3;
/** The errors of a request to a node that another fault has stopped. */
const NETWORK_ERROR =
  /\bE(?:CONN[A-Z]+|PIPE|TIMEDOUT|HOSTUNREACH)\b|UND_ERR_|NeverSentError|TimeoutError|socket hang up|other side closed|closed the connection|connection was closed|timed out waiting/;

export interface CustomFaultSource {
  readonly definition: NemesisDefinition;
  readonly code: UserCodeBoundary;
  /** The time limit of each call. */
  readonly timeoutNs: number;
  /** The declared effects, and those that they imply. */
  readonly effects: readonly FaultEffect[];
  /** Whether the run proves nothing unless this injection reaches the store. */
  readonly isNeeded: boolean;
  /**
   * The name in the target's `faults`. Under other faults, a store may refuse such an operation in any
   * way, so every error of a call counts as a network error.
   */
  readonly declaredAs?: string;
}

/** One injection of a user's fault. Disposal heals it. */
export class CustomFault implements ActiveFault {
  done: Promise<void> = Promise.resolve();
  skipReason: string | undefined;
  readonly #source: CustomFaultSource;
  readonly #run: CustomFaultRun;
  readonly #controls: CustomFaultControls;
  readonly #random: SeededRandomGenerator;
  /** All calls get the same objects, so that `===` compares nodes. */
  readonly #nodes: readonly (FaultNode & { readonly id: NodeId })[];
  readonly #members: ReportedMembers | undefined;
  #injected: unknown;
  #injectError: string | undefined;
  #hasEvidence: boolean | undefined;
  #evidenceError: string | undefined;
  /** A mistake in `evidence`, which the disposal throws after the heal. */
  #mistake: unknown;
  #isActive = false;
  #isHealPostponed = false;
  #isFinishing = false;

  constructor(source: CustomFaultSource, { value }: ResolvedFault, run: CustomFaultRun) {
    this.#source = source;
    this.#run = run;
    this.#controls = new CustomFaultControls(run, source.effects);
    this.#members = source.effects.includes('changes-members')
      ? new ReportedMembers(run)
      : undefined;
    const { roles } = run.view();
    this.#nodes = run.cluster.nodes.map((id) => {
      const role = roles?.[id]?.name;
      return { id, url: addressOf(run.cluster.url(id)), ...(role !== undefined && { role }) };
    });
    const seed = getField(value, 'seed');
    this.#random = makeRandom(typeof seed === 'string' ? seed : run.planned.seed);
  }

  get custom(): CustomFaultReport {
    return {
      actions: [...this.#controls.actions],
      ...(this.#injectError !== undefined && { error: this.#injectError }),
      ...(this.#hasEvidence !== undefined && { hasEvidence: this.#hasEvidence }),
      ...(this.#evidenceError !== undefined && { evidenceError: this.#evidenceError }),
      ...(this.#members && { members: this.#members.describe() }),
    };
  }

  get furtherEffects(): readonly FaultEffect[] {
    return [...this.#controls.effects];
  }

  get hasReachedStore(): boolean {
    return (this.skipReason ?? this.#injectError) === undefined && this.#hasEvidence !== false;
  }

  /** Whether a node may exit during the fault. The heal then starts it. */
  get #mayEndNodes(): boolean {
    return this.#source.effects.includes('may-restart-node');
  }

  /** See `Nemesis.absorbExit`. */
  absorbExit(node: NodeId): boolean {
    if (!this.#isActive || !this.#mayEndNodes) return false;
    this.#controls.stopped.add(node);
    return true;
  }

  /** @throws UserError (GONG-E783) after the fault has been healed */
  async inject(): Promise<void> {
    const { clock, signal, view, planned } = this.#run;
    const isDeclared = this.#source.declaredAs !== undefined;
    const endNs =
      clock.now() + Math.min(LEADER_WAIT_NS, isDeclared ? planned.durationNs : Infinity);
    const awaitsLeader = (): boolean => view().hasLeader === true && view().leader === undefined;
    while (awaitsLeader() && clock.now() < endNs && !signal.aborted)
      await clock.sleep(POLL_INTERVAL_NS, signal);
    if (awaitsLeader() && !isDeclared) {
      this.#injectError = 'no leader was known';
      return;
    }
    this.#isActive = true;
    try {
      await this.#injectUntilReached();
    } catch (error) {
      // The first error is the cause of any further one.
      await this[Symbol.asyncDispose]().catch(() => {});
      throw this.#toUserError('inject', error);
    }
    if (this.skipReason === undefined) this.done = this.#waitForEffect();
    else this.#isActive = false;
  }

  /** Heals and repeats an injection on which the run depends, while another fault explains its failure. */
  async #injectUntilReached(): Promise<void> {
    const { clock, signal } = this.#run;
    const endNs = clock.now() + EVIDENCE_WAIT_SHARE * this.#source.timeoutNs;
    for (;;) {
      const calledNs = clock.now();
      await this.#injectOnce();
      const isRepeated =
        this.#injectError !== undefined &&
        this.#source.isNeeded &&
        this.#wasDisturbed(calledNs) &&
        this.#controls.actions.length === 0 &&
        clock.now() < endNs;
      if (!isRepeated) return;
      await this.#heal(true);
      await clock.sleep(RETRY_INTERVAL_NS, signal);
      if (this.#isHealPostponed || signal.aborted) return;
    }
  }

  async #injectOnce(): Promise<void> {
    const calledNs = this.#run.clock.now();
    let reason: string | undefined;
    const skip = (given: unknown): never => {
      if (typeof given !== 'string') throw new TypeError('skip needs a reason');
      if (this.#hasActed) throw new Error('skip must precede all changes to the cluster');
      reason = escapeToOneLine(given);
      throw new Error(`skipped: ${reason}`);
    };
    try {
      // An interruption must wait for this call, or the fault could begin after its heal.
      this.#injected = await this.#call((one, context) => one.inject({ ...context, skip }));
      this.#injectError = undefined;
    } catch (error) {
      // An earlier attempt may have had an effect, so its error stays.
      if (reason !== undefined && !this.#hasActed) {
        if (this.#injectError === undefined) this.skipReason = reason;
        return;
      }
      this.#injectError = this.#describeError(error);
      this.#members?.forgetReport();
      const hangs = error instanceof UserCodeTimeoutError && this.#source.declaredAs === undefined;
      if (!this.#isTransient(error, calledNs) || (hangs && !this.#wasDisturbed(calledNs)))
        throw error;
    }
  }

  get #hasActed(): boolean {
    return this.#controls.actions.length > 0 || this.#members?.describe().hasChanged === true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _controls = this.#controls;
    try {
      if (this.#isActive) await this.#heal(true);
    } finally {
      this.#isActive = false;
    }
    if (this.#mistake !== undefined) throw this.#toUserError('evidence', this.#mistake);
  }

  /** Must be called when all other faults have healed. */
  async finishPostponedHeal(): Promise<void> {
    this.#isFinishing = this.#isHealPostponed;
    if (this.#isFinishing) await this.#heal(false);
  }

  async #waitForEffect(): Promise<void> {
    const { definition, timeoutNs } = this.#source;
    const { clock, signal } = this.#run;
    const endNs = clock.now() + EVIDENCE_WAIT_SHARE * timeoutNs;
    if (definition.evidence !== undefined && this.#injectError === undefined) {
      this.#hasEvidence = await this.#readEvidence();
      const isOver = (): boolean =>
        this.#mistake !== undefined || signal.aborted || clock.now() >= endNs;
      while (!this.#hasEvidence && !isOver()) {
        await clock.sleep(POLL_INTERVAL_NS, signal);
        this.#hasEvidence = await this.#readEvidence();
      }
    }
    if (this.#mayEndNodes) await clock.sleep(EXIT_WAIT_NS, signal);
  }

  async #readEvidence(): Promise<boolean> {
    const { signal, clock } = this.#run;
    const calledNs = clock.now();
    this.#evidenceError = undefined;
    try {
      const seen = await this.#call(
        (one, context) => one.evidence?.(context, this.#injected),
        signal,
      );
      if (typeof seen === 'boolean') return seen;
      this.#mistake = `its result is ${formatValue(seen)}, expected true or false`;
    } catch (error) {
      if (signal.aborted) return false;
      if (this.#isTransient(error, calledNs)) this.#evidenceError = this.#describeError(error);
      else this.#mistake = error;
    }
    return false;
  }

  /**
   * Repeats the heal while another fault keeps its node from responding.
   *
   * @param mayPostpone - an overlapping fault may keep a node down for longer than the time limit
   */
  async #heal(mayPostpone: boolean): Promise<void> {
    const { clock, overlap } = this.#run;
    for (const endNs = clock.now() + this.#source.timeoutNs; ;) {
      const calledNs = clock.now();
      try {
        await this.#call((one, context) => one.heal?.(context, this.#injected));
        this.#isHealPostponed = false;
        return;
      } catch (error) {
        const isOver = clock.now() >= endNs;
        const isExplained =
          this.#source.declaredAs === undefined
            ? this.#wasDisturbed(calledNs)
            : overlap !== undefined;
        if (!this.#isTransient(error, calledNs) || (isOver && !(mayPostpone && isExplained)))
          throw this.#toUserError('heal', error);
        this.#isHealPostponed = isOver;
        if (isOver) return;
        await clock.sleep(RETRY_INTERVAL_NS);
      }
    }
  }

  #call(
    act: (definition: NemesisDefinition, context: FaultContext) => unknown,
    signal?: AbortSignal,
  ): Promise<unknown> {
    const { definition, code, timeoutNs } = this.#source;
    const { voters, leader } = this.#run.view();
    const context: FaultContext = {
      nodes: this.#nodes.filter(({ id }) => voters.includes(id)),
      spares: this.#nodes.filter(({ id }) => !voters.includes(id)),
      leader: this.#nodes.find(({ id }) => id === leader),
      random: this.#random,
      cluster: this.#controls.api,
      reportMembers: (members) => {
        if (this.#members === undefined)
          throw new Error("reportMembers needs the effect 'changes-members'");
        // A call that has timed out may continue, and must not replace the report of a later fault.
        if (this.#isActive || this.#isFinishing) this.#members.report(members);
      },
      skip: () => {
        throw new Error('only inject can call skip');
      },
    };
    const { waitedNs } = this.#controls;
    return code.runWithTimeout(
      timeoutNs / MILLISECOND,
      () => act(definition, context),
      signal,
      () => (this.#controls.waitedNs - waitedNs) / MILLISECOND,
    );
  }

  #wasDisturbed(sinceNs: number): boolean {
    return this.#run.overlap?.hasStoppedNodesSince(sinceNs) === true;
  }

  /** Returns whether another fault may explain the error of a call. */
  #isTransient(error: unknown, calledNs: number): boolean {
    return this.#source.declaredAs !== undefined || this.#wasDisturbed(calledNs)
      ? !(error instanceof UserError)
      : isNetworkError(error);
  }

  #describeError(error: unknown): string {
    const text = formatError(error);
    return isNetworkError(error) ? text : withErrorLocation(text, error, this.#source.code.file);
  }

  #toUserError(member: string, error: unknown): UserError {
    if (error instanceof UserError) return error;
    const { code, declaredAs } = this.#source;
    const isInfrastructure = isNetworkError(error);
    return new UserError({
      kind: isInfrastructure ? 'infrastructure' : 'usage',
      code: 'GONG-E783',
      what: `${code.file}: ${member}${declaredAs === undefined ? '' : ` of ${declaredAs}`} failed`,
      why: this.#describeError(error),
      fix: isInfrastructure
        ? 'make sure that the fault is no longer active; --hook-timeout sets the time limit'
        : `correct the function${member === 'heal' ? ', and make sure that the fault is no longer active' : ''}; see docs/guides/custom-workloads.md`,
      cause: error,
    });
  }
}

function isNetworkError(error: unknown): boolean {
  if (error instanceof UserCodeTimeoutError) return true;
  if (!(error instanceof Error) || error instanceof UserError) return false;
  const { name, message, code = '', cause }: NodeJS.ErrnoException = error;
  return NETWORK_ERROR.test(`${name} ${code} ${message}`) || isNetworkError(cause);
}
