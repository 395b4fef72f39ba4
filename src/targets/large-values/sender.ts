import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { Target } from '../../contracts/target.ts';
import {
  FILL_SETTING,
  LARGE_SHARE_SETTING,
  type Workload,
  type WorkloadOptions,
} from '../../contracts/workload.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { formatError } from '../file/error-text.ts';
import { connectProbe, observeWrites } from '../probe-client.ts';
import {
  expand,
  findWrittenValue,
  LARGE_VALUE_BYTES,
  type LargeValue,
  makeLargeValue,
  shorten,
} from './codec.ts';
import { probeLargeValue, type ProbeResult } from './probe.ts';

/** Every later read of a key carries its large value, so a higher share would overload many stores. */
const HUNT_SHARE = 0.005;
/** A value keeps this distance from a declared limit, for its quotes and for later appends. */
const LIMIT_MARGIN_BYTES = 1024;
/** With at most 80 KiB each, a workload writes less than 32 MiB. */
const VALUES_MAX = 400;
/** A fast store would otherwise receive all large values in its first seconds. */
const VALUES_PER_SECOND_MAX = 5;
/** A fault can look like a refusal, so only this many failures in a row count as one. */
const FAILURES_MAX = 4;
/** Dense faults fail many probes, so these are more, and further apart. */
const PROBES = { failuresMax: 8, intervalNs: SECOND / 2 };
/** A store that keeps a string of this length supports strings. */
const SHORT_STRING_BYTES = 16;
/** After a probe with a wrong result, this many writes repeat its test within the history. */
const CONFIRMING_VALUES = 20;
/** The keys of probes follow those of the workload and the marker keys. */
const FIRST_PROBE_KEY = 2_000_000_000;

/** The parts of a run's configuration that concern large values. */
export interface LargeValueRun {
  readonly target: Pick<Target, 'valueBytesMax' | 'hasCustomClients'>;
  readonly workload: Pick<Workload, 'name' | 'model' | 'functions' | 'settings' | 'sentAs'>;
  readonly load: WorkloadOptions;
}

export interface LargeValuePorts {
  readonly seed: string;
  readonly now: () => number;
  /** Receives the reason if large values stop before the end of the run. */
  readonly note: (text: string) => void;
}

/** A store or client that was written for integers owes nothing to strings, and may even crash on one. */
export function takesStrings(
  { hasCustomClients, valueBytesMax }: LargeValueRun['target'],
  workloads: readonly LargeValueRun['workload'][],
): boolean {
  return hasCustomClients !== true || valueBytesMax !== undefined || workloads.some(hasStrings);
}

function hasStrings({ model, sentAs }: LargeValueRun['workload']): boolean {
  return (sentAs?.model ?? model) === 'kv';
}

/**
 * Returns `workload.largeShare` for a trial of a hunt, or undefined if the trial must not set it.
 *
 * @param workloads - all workloads of the hunt
 */
export function chooseLargeShare(
  run: LargeValueRun & { readonly clusterKind: { readonly startsNodes: boolean } },
  workloads: readonly LargeValueRun['workload'][] = [run.workload],
): number | undefined {
  if (!takesStrings(run.target, workloads)) return undefined;
  const isOffered = run.workload.settings?.includes(LARGE_SHARE_SETTING) === true;
  const isPossible = isOffered && findObstacle(run) === undefined;
  return isPossible && run.clusterKind.startsNodes ? HUNT_SHARE : undefined;
}

function findObstacle({ target, load }: LargeValueRun): string | undefined {
  const { valueBytesMax = Infinity } = target;
  if (load.values !== undefined) return 'they must be unique, and --values repeats values';
  if (valueBytesMax >= 2 * LIMIT_MARGIN_BYTES) return undefined;
  return `the target declares a limit of ${valueBytesMax} bytes`;
}

/**
 * Sends a share of one workload's values in a large form. The history keeps the short form.
 *
 * A key gets at most one large value, so that no request or response exceeds those of the probe,
 * however many appends follow. The first large value waits for that probe, which runs in the
 * background on a node that has just acknowledged a write.
 */
export class LargeValueSender {
  readonly #run: LargeValueRun;
  readonly #ports: LargeValuePorts;
  readonly #isUsed: boolean;
  readonly #share: number;
  readonly #bytesMax: number;
  readonly #random: SeededRandomGenerator;
  readonly #sent = new Map<string, LargeValue>();
  #state: 'unverified' | 'probing' | 'sending' | 'stopped' = 'unverified';
  #failures = 0;
  #probes = 0;
  /** Describes the last probe if that has failed, because the probe may have crashed the store. */
  #failedProbe = '';
  /** The values that `workload.largeShare` has enlarged. */
  #drawn = 0;
  #acknowledged = 0;
  #confirmationsLeft = 0;
  /** What remains of `workload.fillMiB`. Until it is written, every key gets a large value. */
  #fillBytes: number;
  /** The earliest time for the next large value or probe. Up to a second of unused time carries over. */
  #nextNs = -Infinity;

  constructor(run: LargeValueRun, ports: LargeValuePorts) {
    this.#run = run;
    this.#ports = ports;
    this.#random = makeRandom(ports.seed).fork(`large values of ${run.workload.name}`);
    const { valueBytesMax = Infinity } = run.target;
    this.#bytesMax = Math.min(LARGE_VALUE_BYTES.max, valueBytesMax - LIMIT_MARGIN_BYTES);
    const share = run.load.settings?.[LARGE_SHARE_SETTING.name] ?? 0;
    const fillBytes = (run.load.settings?.[FILL_SETTING.name] ?? 0) * 1024 ** 2;
    const obstacle = share + fillBytes > 0 ? findObstacle(run) : undefined;
    this.#isUsed = share + fillBytes > 0 && obstacle === undefined;
    [this.#share, this.#fillBytes] = [share, fillBytes];
    if (obstacle !== undefined) this.#stop(obstacle);
  }

  /** Returns the target itself if the run has no large values. */
  wrapTarget(target: Target): Target {
    if (!this.#isUsed) return target;
    const enlarging: Target = {
      ...target,
      connect: (...node) => {
        const client = target.connect(...node);
        return {
          invoke: (invocation, deadlineNs) => this.#invoke(client, invocation, deadlineNs),
          [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
        };
      },
    };
    return observeWrites(enlarging, (node, deadlineNs) => {
      if (this.#state === 'unverified' && this.#ports.now() >= this.#nextNs)
        void this.#probe(() => connectProbe(target, node), deadlineNs);
    });
  }

  /** Ends the large values, and returns the lines for the log of the run. */
  finish(): readonly string[] {
    if (!this.#isUsed) return [];
    if (this.#acknowledged === 0 && this.#state !== 'stopped')
      this.#ports.note(
        `note: no large value of ${this.#run.workload.name} was acknowledged${this.#failedProbe}`,
      );
    else if (this.#fillBytes > 0 && this.#state !== 'stopped')
      this.#ports.note('note: the load ended before it had written all of workload.fillMiB');
    this.#state = 'stopped';
    const list = Array.from(this.#sent, ([key, { short }]) => `${key}=${JSON.stringify(short)}`);
    list.splice(VALUES_MAX, Infinity, ...(list.length > VALUES_MAX ? ['…'] : []));
    const counts = `${this.#sent.size} sent, ${this.#acknowledged} acknowledged`;
    return list.length === 0
      ? []
      : [`${this.#run.workload.name}, large values: ${counts}: ${list.join(' ')}`];
  }

  async #invoke(client: Client, invocation: Invocation, deadlineNs: number): Promise<Completion> {
    const { key = '' } = invocation;
    const isLargeWrite = this.#enlarge(key, invocation);
    const large = this.#sent.get(key);
    const sent = large && { ...invocation, value: expand(invocation.value, large) };
    const completion = await client.invoke(sent ?? invocation, deadlineNs);
    if (isLargeWrite) this.#recordWrite(completion);
    // The key may have received its large value while this operation was in flight.
    const current = this.#sent.get(key);
    if (completion.type === 'ok')
      return { ...completion, value: shorten(completion.value, current) };
    return current ? { ...completion, error: formatError(completion.error) } : completion;
  }

  /** Decides whether the value that this operation writes is large from now on. */
  #enlarge(key: string, invocation: Invocation): boolean {
    if (this.#state !== 'sending' || this.#sent.has(key)) return false;
    const short = findWrittenValue(invocation);
    const isConfirming = this.#confirmationsLeft > 0;
    if (short === undefined) return false;
    if (this.#fillBytes > 0) {
      const bytes = Math.min(this.#bytesMax, Math.max(this.#fillBytes, LIMIT_MARGIN_BYTES));
      this.#fillBytes -= bytes;
      this.#sent.set(key, makeLargeValue(short, this.#sent.size + 1, bytes));
      return true;
    }
    if (!isConfirming && this.#random.float() >= this.#share) return false;
    const nowNs = this.#ports.now();
    if (nowNs < this.#nextNs) return false;
    this.#nextNs = Math.max(this.#nextNs, nowNs - SECOND) + SECOND / VALUES_PER_SECOND_MAX;
    const bytesMax = this.#bytesMax;
    const bytes = this.#random.integer(Math.min(LARGE_VALUE_BYTES.min, bytesMax), bytesMax);
    this.#sent.set(
      key,
      makeLargeValue(short, this.#sent.size + 1, isConfirming ? bytesMax : bytes),
    );
    this.#confirmationsLeft--;
    if (++this.#drawn === VALUES_MAX) this.#stop(`${VALUES_MAX} are the limit of a run`);
    return true;
  }

  #recordWrite(completion: Completion): void {
    if (completion.type === 'ok' && completion.applied !== false) this.#acknowledged++;
    if (this.#state !== 'sending') return;
    this.#failures = completion.type === 'ok' ? 0 : this.#failures + 1;
    if (this.#failures === FAILURES_MAX) [this.#state, this.#failures] = ['unverified', 0];
  }

  async #probe(connect: () => Promise<Client>, deadlineNs: number): Promise<void> {
    this.#state = 'probing';
    const { target, workload } = this.#run;
    const probe = (bytes: number): Promise<ProbeResult> => {
      const key = `k${FIRST_PROBE_KEY + this.#probes++}`;
      return probeLargeValue(connect, {
        workload,
        key,
        bytes,
        hasStrings: hasStrings(workload),
        deadlineNs,
      });
    };
    const result = await probe(this.#bytesMax);
    const isDamage =
      result.type === 'altered' &&
      (result.keepsStrings ||
        takesStrings(target, [workload]) ||
        (await probe(SHORT_STRING_BYTES)).type === 'intact');
    this.#recordProbe(result, isDamage);
  }

  #recordProbe(result: ProbeResult, isDamage: boolean): void {
    if (this.#state !== 'probing') return;
    this.#failedProbe =
      result.type === 'intact'
        ? ''
        : `: in a test with a string of ${this.#bytesMax} bytes, ${result.why}; valueBytesMax in a target file limits these strings`;
    if (result.type === 'intact' || isDamage) {
      [this.#state, this.#failures] = ['sending', 0];
      this.#confirmationsLeft = isDamage ? CONFIRMING_VALUES : 0;
    } else if (++this.#failures < PROBES.failuresMax) {
      this.#state = 'unverified';
      this.#nextNs = this.#ports.now() + PROBES.intervalNs;
    } else {
      const advice = 'declare valueBytesMax if the store supports strings';
      const why = `in a test with ${this.#bytesMax} bytes, ${result.why}`;
      this.#stop(result.type === 'altered' ? `${why}; ${advice}` : why);
    }
  }

  #stop(why: string): void {
    if (this.#state === 'stopped') return;
    this.#state = 'stopped';
    const amount = this.#sent.size === 0 ? 'no' : 'no more';
    this.#ports.note(`note: ${this.#run.workload.name} sends ${amount} large values: ${why}`);
  }
}
