import type { Json } from '../checker/index.ts';
import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  NextOperationRequest,
  GeneratorDecision,
  OperationSource,
  PairRole,
  Workload,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { SOURCE_DONE_INSTRUCTION, invokeInstruction } from './generator/base.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator } from './keys.ts';
import { settingValue } from './settings.ts';

const EXPIRING_LOCK_SHARE_SETTING: WorkloadSetting = {
  name: 'expiringShare',
  what: 'the fraction of locks that expire; the others are held until released',
  fallback: 0.5,
  min: 0,
  max: 1,
};

const LEASE_MS_SETTING: WorkloadSetting = {
  name: 'leaseMs',
  what: "the time to live of an expiring lock, in milliseconds on the store's clock",
  fallback: 1_000,
  min: 1,
  max: 3_600_000,
  isWhole: true,
};

/** The probabilities that a holder releases or renews its lock instead of acquiring again. */
const RELEASE_PROBABILITY = 0.6;
const RENEW_PROBABILITY = 0.2;
/** The probability that a client without the lock uses an old token. */
const OLD_TOKEN_PROBABILITY = 0.15;
const RECENT_TOKENS_MAX = 4;
/** A non-expiring lock with no known holder is lost after this many failed acquires in a row. */
const FAILED_ACQUIRES_MAX = 8;
/** After a race of releases, a lock waits at most this many operations for a race of acquires. */
const RESERVED_OPERATIONS_MAX = 10;

/**
 * Locks with fencing tokens. Each lock is either always expiring or never expiring.
 *
 * A non-expiring lock must never have two holders. An expiring lock may be granted again at any
 * time, because only the store's clock decides that. The old token must then never be accepted,
 * which clients test by using old tokens.
 *
 * If the response that granted a non-expiring lock is lost, no client can release it, so a new lock
 * replaces it.
 */
export const lock: Workload = {
  name: 'lock',
  about: 'acquires, renews and releases locks with fencing tokens; half of the locks expire',
  finds: 'a lock with two holders, a token that does not increase, an accepted old token',
  model: 'lease-lock',
  functions: ['acquire', 'renew', 'release'],
  mutations: ['acquire', 'renew', 'release'],
  settings: [EXPIRING_LOCK_SHARE_SETTING, LEASE_MS_SETTING, KEY_COUNT_SETTING],
  finalReadsFor(key, options) {
    // A store may support only locks that expire.
    const allExpire =
      options !== undefined && settingValue(options, EXPIRING_LOCK_SHARE_SETTING) === 1;
    return [
      { f: 'acquire', key, value: allExpire ? settingValue(options, LEASE_MS_SETTING) : null },
    ];
  },
  generator(options, random) {
    const share = settingValue(options, EXPIRING_LOCK_SHARE_SETTING);
    const leaseMs = settingValue(options, LEASE_MS_SETTING);
    const leases = new Map<string, number | null>();
    return makeIndependentKeyGenerator(options, random, {
      source: (key) => {
        const lease = random.float() < share ? leaseMs : null;
        leases.set(key, lease);
        return new LockOperationSource(key, lease, random);
      },
      // A client that acquires the lock now must get a greater token than all before.
      finalReadsFor: (key) => [{ f: 'acquire', key, value: leases.get(key) ?? null }],
      finished: (key) => leases.delete(key),
    });
  },
};

class LockOperationSource implements OperationSource {
  readonly #key: string;
  readonly #lease: Json;
  readonly #random: SeededRandomGenerator;
  /** The token that each client believes it holds. */
  readonly #held = new Map<number, number>();
  /** The client of each process that has a pending operation. */
  readonly #clientByProcess = new Map<number, number>();
  /** The most recently granted tokens, newest last. */
  readonly #granted: number[] = [];
  #failedAcquires = 0;
  /** The number of further operations that must leave the lock free, unless they are a race. */
  #reserved = 0;
  /** The previous operation, if it has opened a race. */
  #racing: GeneratorDecision | undefined;

  /** @param lease - the lock's time to live, or null if it does not expire */
  constructor(key: string, lease: Json, random: SeededRandomGenerator) {
    this.#key = key;
    this.#lease = lease;
    this.#random = random;
  }

  next({ client, process, pair }: NextOperationRequest): GeneratorDecision {
    if (this.#isLockOrphaned()) return SOURCE_DONE_INSTRUCTION;
    this.#clientByProcess.set(process, client);
    const opened = this.#racing;
    const first = pair?.isSecond === false ? this.#openPair(pair) : undefined;
    this.#racing = pair?.isRace === true ? first : undefined;
    if (pair?.isSecond === true && opened?.type === 'invoke')
      return invokeInstruction({ ...opened.invocation });
    return first ?? this.#drawAlone(client);
  }

  /** Only a free lock lets two acquires race, so the races alternate between releases and acquires. */
  #openPair({ isRace }: PairRole): GeneratorDecision | undefined {
    const newest = this.#granted.at(-1);
    const token = this.#held.values().find((one) => one === newest);
    if (!isRace) return token === undefined ? undefined : this.#renew(token);
    this.#reserved = token === undefined ? 0 : RESERVED_OPERATIONS_MAX;
    return token === undefined ? this.#acquire() : this.#release(token);
  }

  #drawAlone(client: number): GeneratorDecision {
    const token = this.#held.get(client);
    const isReserved = this.#reserved > 0;
    if (isReserved) this.#reserved--;
    // A client uses an old token instead of acquiring a reserved lock.
    const draw = this.#random.float() * (isReserved ? OLD_TOKEN_PROBABILITY : 1);
    if (token !== undefined) {
      if (draw < RELEASE_PROBABILITY) return this.#release(token);
      return draw < RELEASE_PROBABILITY + RENEW_PROBABILITY ? this.#renew(token) : this.#acquire();
    }
    if (this.#granted.length === 0 || draw >= OLD_TOKEN_PROBABILITY) return this.#acquire();
    const old = this.#random.pick(this.#granted);
    return draw < OLD_TOKEN_PROBABILITY / 2 ? this.#renew(old) : this.#release(old);
  }

  onCompletion(process: number, invocation: Invocation, completion: Completion): void {
    if (invocation.key !== this.#key) return;
    const client = this.#clientByProcess.get(process);
    if (client === undefined) return;
    this.#clientByProcess.delete(process);
    if (completion.type === 'fail') return;
    const isDone = completion.type === 'ok' && completion.applied !== false;
    if (invocation.f === 'acquire') {
      this.#failedAcquires = completion.type === 'ok' && !isDone ? this.#failedAcquires + 1 : 0;
      if (!isDone || typeof completion.value !== 'number') return;
      this.#held.set(client, completion.value);
      this.#granted.push(completion.value);
      if (this.#granted.length > RECENT_TOKENS_MAX) this.#granted.shift();
      return;
    }
    // The token is released or invalid. After an unknown outcome, other clients will find out.
    if (isDone && invocation.f === 'renew') return;
    const named = Array.isArray(invocation.value) ? invocation.value[0] : invocation.value;
    for (const [holder, token] of this.#held) if (token === named) this.#held.delete(holder);
  }

  #isLockOrphaned(): boolean {
    return (
      this.#lease === null && this.#held.size === 0 && this.#failedAcquires >= FAILED_ACQUIRES_MAX
    );
  }

  #acquire(): GeneratorDecision {
    return invokeInstruction({ f: 'acquire', key: this.#key, value: this.#lease });
  }

  #renew(token: number): GeneratorDecision {
    return invokeInstruction({ f: 'renew', key: this.#key, value: [token, this.#lease] });
  }

  #release(token: number): GeneratorDecision {
    return invokeInstruction({ f: 'release', key: this.#key, value: token });
  }
}
