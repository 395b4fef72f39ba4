import { getField } from '../../../nemesis/fault-value.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type {
  CustomFaultReport,
  FaultContext,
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

interface CustomFaultSource {
  readonly definition: NemesisDefinition;
  readonly code: UserCodeBoundary;
  /** The time limit of each call. */
  readonly timeoutNs: number;
  /** Whether a node may exit during the fault. The heal then starts it. */
  readonly mayEndNodes: boolean;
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
  readonly #nodes: readonly { readonly id: NodeId; readonly url: string }[];
  #injected: unknown;
  #injectError: string | undefined;
  #hasEvidence: boolean | undefined;
  /** A mistake in `evidence`, which the disposal throws after the heal. */
  #mistake: unknown;
  #isActive = false;

  constructor(source: CustomFaultSource, { value }: ResolvedFault, run: CustomFaultRun) {
    this.#source = source;
    this.#run = run;
    this.#controls = new CustomFaultControls(run.cluster);
    this.#nodes = run.cluster.nodes.map((id) => ({ id, url: run.cluster.url(id) }));
    const seed = getField(value, 'seed');
    this.#random = makeRandom(typeof seed === 'string' ? seed : run.planned.seed);
  }

  get custom(): CustomFaultReport {
    return {
      actions: [...this.#controls.actions],
      ...(this.#injectError !== undefined && { error: this.#injectError }),
      ...(this.#hasEvidence !== undefined && { hasEvidence: this.#hasEvidence }),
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
    const { clock, signal, view } = this.#run;
    const endNs = clock.now() + LEADER_WAIT_NS;
    const awaitsLeader = (): boolean => view().hasLeader === true && view().leader === undefined;
    while (awaitsLeader() && clock.now() < endNs && !signal.aborted)
      await clock.sleep(POLL_INTERVAL_NS, signal);
    if (awaitsLeader()) {
      this.#injectError = 'no leader was known';
      return;
    }
    this.#isActive = true;
    try {
      // An interruption must wait for this call, or the fault could begin after its heal.
      this.#injected = await this.#call((one, context) => one.inject(context));
    } catch (error) {
      this.#injectError = formatError(error);
      if (error instanceof UserCodeTimeoutError || !isNetworkError(error)) {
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
      if (this.#isActive) await this.#heal();
    } finally {
      this.#isActive = false;
    }
    if (this.#mistake !== undefined) throw this.#toUserError('evidence', this.#mistake);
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
    try {
      const seen = await this.#call(
        (one, context) => one.evidence?.(context, this.#injected),
        signal,
      );
      if (typeof seen === 'boolean') return seen;
      this.#mistake = `its result is ${formatValue(seen)}, expected true or false`;
    } catch (error) {
      if (!signal.aborted && !isNetworkError(error)) this.#mistake = error;
    }
    return false;
  }

  /** Repeats the heal while another fault keeps its node from responding. */
  async #heal(): Promise<void> {
    const { clock } = this.#run;
    for (const endNs = clock.now() + this.#source.timeoutNs; ;) {
      try {
        return void (await this.#call((one, context) => one.heal?.(context, this.#injected)));
      } catch (error) {
        if (!isNetworkError(error) || clock.now() >= endNs) throw this.#toUserError('heal', error);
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

  #toUserError(member: string, error: unknown): UserError {
    if (error instanceof UserError) return error;
    const { file } = this.#source.code;
    const isInfrastructure = isNetworkError(error);
    return new UserError({
      kind: isInfrastructure ? 'infrastructure' : 'usage',
      code: 'GONG-E783',
      what: `${file}: ${member} failed`,
      why: isInfrastructure
        ? formatError(error)
        : withErrorLocation(formatError(error), error, file),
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
