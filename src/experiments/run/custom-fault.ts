import { getField } from '../../../nemesis/fault-value.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type {
  CustomFaultReport,
  FaultContext,
  FaultNode,
  NemesisDefinition,
} from '../../contracts/custom-nemesis.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { ActiveFault, InjectionContext, ResolvedFault } from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { withErrorLocation } from '../../lib/modules/error-location.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { UserError } from '../../lib/user-error.ts';
import { formatError, formatValue } from '../../targets/file/error-text.ts';
import { type UserCodeBoundary, UserCodeTimeoutError } from '../../targets/file/user-code.ts';
import { CustomFaultControls } from './custom-controls.ts';
import { addressOf } from '../../lib/endpoint.ts';

const POLL_INTERVAL_NS = 50 * MILLISECOND;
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
  /** Whether a node may exit during the fault. The heal then starts it. */
  readonly mayEndNodes: boolean;
  /**
   * The name in the target's `faults`. Under other faults, a store may refuse such an operation in any
   * way, so every error of a call counts as a network error.
   */
  readonly declaredAs?: string;
}

type CustomFaultRun = InjectionContext & { readonly cluster: Cluster; readonly clock: Clock };

/** One injection of a user's fault. Disposal heals it. */
export class CustomFault implements ActiveFault {
  done: Promise<void> = Promise.resolve();
  readonly #source: CustomFaultSource;
  readonly #run: CustomFaultRun;
  readonly #controls: CustomFaultControls;
  readonly #random: SeededRandomGenerator;
  /** All calls get the same objects, so that `===` compares nodes. */
  readonly #nodes: readonly (FaultNode & { readonly id: NodeId })[];
  #injected: unknown;
  #injectError: string | undefined;
  #hasEvidence: boolean | undefined;
  #evidenceError: string | undefined;
  /** A mistake in `evidence`, which the disposal throws after the heal. */
  #mistake: unknown;
  #isActive = false;
  #isHealPostponed = false;

  constructor(source: CustomFaultSource, { value }: ResolvedFault, run: CustomFaultRun) {
    this.#source = source;
    this.#run = run;
    this.#controls = new CustomFaultControls(run.cluster);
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
    };
  }

  get furtherEffects(): readonly FaultEffect[] {
    return [...this.#controls.effects];
  }

  /** See `Nemesis.absorbExit`. */
  absorbExit(node: NodeId): boolean {
    if (!this.#isActive || !this.#source.mayEndNodes) return false;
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
      // An interruption must wait for this call, or the fault could begin after its heal.
      this.#injected = await this.#call((one, context) => one.inject(context));
    } catch (error) {
      this.#injectError = this.#describeError(error);
      if ((error instanceof UserCodeTimeoutError && !isDeclared) || !this.#isTransient(error)) {
        // The first error is the cause of any further one.
        await this[Symbol.asyncDispose]().catch(() => {});
        throw this.#toUserError('inject', error);
      }
    }
    this.done = this.#waitForEffect();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _controls = this.#controls;
    try {
      if (this.#isActive) await this.#heal(this.#mayPostponeHeal);
    } finally {
      this.#isActive = false;
    }
    if (this.#mistake !== undefined) throw this.#toUserError('evidence', this.#mistake);
  }

  /** Must be called when all other faults have healed. */
  async finishPostponedHeal(): Promise<void> {
    if (this.#isHealPostponed) await this.#heal(false);
  }

  /** An overlapping fault may keep a node down for longer than the time limit of the heal. */
  get #mayPostponeHeal(): boolean {
    return this.#source.declaredAs !== undefined && this.#run.planned.lane !== undefined;
  }

  async #waitForEffect(): Promise<void> {
    const { definition, timeoutNs, mayEndNodes } = this.#source;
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
    if (mayEndNodes) await clock.sleep(EXIT_WAIT_NS, signal);
  }

  async #readEvidence(): Promise<boolean> {
    const { signal } = this.#run;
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
      if (this.#isTransient(error)) this.#evidenceError = this.#describeError(error);
      else this.#mistake = error;
    }
    return false;
  }

  /** Repeats the heal while another fault keeps its node from responding. */
  async #heal(mayPostpone: boolean): Promise<void> {
    const { clock } = this.#run;
    for (const endNs = clock.now() + this.#source.timeoutNs; ;) {
      try {
        return void (await this.#call((one, context) => one.heal?.(context, this.#injected)));
      } catch (error) {
        const isOver = clock.now() >= endNs;
        if (!this.#isTransient(error) || (isOver && !mayPostpone))
          throw this.#toUserError('heal', error);
        this.#isHealPostponed = isOver;
        if (isOver) return;
        await clock.sleep(4 * POLL_INTERVAL_NS);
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
      leader: this.#nodes.find(({ id }) => id === leader),
      random: this.#random,
      cluster: this.#controls.api,
    };
    return code.runWithTimeout(timeoutNs / MILLISECOND, () => act(definition, context), signal);
  }

  /** Returns whether another fault may explain the error. */
  #isTransient(error: unknown): boolean {
    return this.#source.declaredAs === undefined
      ? isNetworkError(error)
      : !(error instanceof UserError);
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
