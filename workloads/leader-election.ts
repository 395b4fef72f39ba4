import type { Json } from '../checker/index.ts';
import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  GeneratorDecision,
  NextOperationRequest,
  OperationSource,
  PairRole,
  Workload,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { MILLISECOND } from '../src/lib/duration.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { invokeInstruction } from './generator/base.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator } from './keys.ts';
import { finalRead, readInvocation, registerEffects } from './register-keys.ts';
import { settingValue } from './settings.ts';

const LEASE_MS_SETTING: WorkloadSetting = {
  name: 'leaseMs',
  what: 'the time in milliseconds after which a candidate takes over an unchanged Lease',
  fallback: 500,
  min: 1,
  max: 3_600_000,
  isWhole: true,
};

/** A holder acts for this share of the lease duration after a renewal. client-go uses 10 s of 15 s. */
const RENEW_DEADLINE_SHARE = 2 / 3;
const RELEASE_PROBABILITY = 0.3;
const VACANT = 'none';

/** The clock and the counts that the elections of a run share. */
interface ElectionContext {
  readonly leaseNs: number;
  readonly random: SeededRandomGenerator;
  readonly counts: { acquisitions: number; takeovers: number; overlappingHolders: number };
  nowNs: number;
}

/**
 * Candidates elect a leader on a Lease, as client-go does. Each update is a compare-and-set of a
 * record such as `c3/17`, which names the holder and is unique, and the records must be linearizable.
 *
 * Kubernetes does not promise that only one candidate acts as the leader: a delayed response can
 * confirm a renewal after another candidate has taken over. Such overlaps are only counted.
 */
export const leaderElection: Workload = {
  name: 'leader-election',
  about: 'candidates that acquire, renew and release Lease objects by compare-and-set',
  finds: 'two successful updates of one version of a Lease; lost updates; stale reads',
  model: 'cas-register',
  resource: 'leases',
  functions: ['read', 'cas'],
  mutations: ['cas'],
  settings: [LEASE_MS_SETTING, KEY_COUNT_SETTING],
  effects: registerEffects,
  finalReadsFor: finalRead,
  generator(options, random) {
    const context: ElectionContext = {
      leaseNs: settingValue(options, LEASE_MS_SETTING) * MILLISECOND,
      random,
      counts: { acquisitions: 0, takeovers: 0, overlappingHolders: 0 },
      nowNs: 0,
    };
    const source = (key: string): OperationSource => new Election(key, context);
    return {
      ...makeIndependentKeyGenerator(options, random, { source, finalReadsFor: finalRead }),
      countEvents: () => ({ ...context.counts }),
    };
  },
};

interface Candidate {
  readonly name: string;
  /** The last record that the candidate saw, and when it first saw that record. */
  record: Json;
  sinceNs: number;
  /** True if the candidate must read the Lease before its next update. */
  mustRead: boolean;
  actsUntilNs: number;
}

function holderOf(record: Json): string {
  return typeof record === 'string' ? (record.split('/', 1)[0] ?? VACANT) : VACANT;
}

class Election implements OperationSource {
  readonly #key: string;
  readonly #context: ElectionContext;
  readonly #candidates = new Map<number, Candidate>();
  readonly #candidateByProcess = new Map<number, Candidate>();
  #updates = 0;
  /** The record in the latest response to any candidate. */
  #latest: Json = null;

  constructor(key: string, context: ElectionContext) {
    this.#key = key;
    this.#context = context;
  }

  next({ client, process, nowNs, pair }: NextOperationRequest): GeneratorDecision {
    const { leaseNs, random } = this.#context;
    this.#context.nowNs = nowNs;
    const initial = {
      name: `c${client}`,
      record: null,
      sinceNs: nowNs,
      mustRead: true,
      actsUntilNs: 0,
    };
    const candidate = this.#candidates.get(client) ?? initial;
    this.#candidates.set(client, candidate);
    if (pair?.isRace === true) return this.#race(candidate, process, pair);
    this.#candidateByProcess.set(process, candidate);
    const { name, record, sinceNs, mustRead } = candidate;
    const holder = holderOf(record);
    const mayUpdate = holder === name || holder === VACANT || nowNs - sinceNs >= leaseNs;
    if (mustRead || !mayUpdate) return invokeInstruction(readInvocation(this.#key));
    return this.#update(candidate, record, holder === name && random.float() < RELEASE_PROBABILITY);
  }

  /** Two candidates acquire a vacant Lease at once, or the holder's release meets its own renewal. */
  #race(own: Candidate, process: number, { isSecond }: PairRole): GeneratorDecision {
    const holder = this.#candidates.values().find(({ name }) => name === holderOf(this.#latest));
    this.#candidateByProcess.set(process, holder ?? own);
    const isRelease = holder !== undefined && isSecond;
    return this.#update(holder ?? own, this.#latest, isRelease);
  }

  #update(candidate: Candidate, record: Json, isRelease: boolean): GeneratorDecision {
    if (isRelease) candidate.actsUntilNs = 0;
    const next = `${isRelease ? VACANT : candidate.name}/${++this.#updates}`;
    return invokeInstruction({ f: 'cas', key: this.#key, value: [record, next] });
  }

  onCompletion(process: number, { f, key, value }: Invocation, completion: Completion): void {
    const candidate = key === this.#key ? this.#candidateByProcess.get(process) : undefined;
    if (candidate === undefined) return;
    this.#candidateByProcess.delete(process);
    candidate.mustRead = completion.type !== 'ok' || completion.applied === false;
    if (completion.type !== 'ok' || candidate.mustRead) return;
    const { nowNs, leaseNs, counts } = this.#context;
    const [from = null, to = null] = f === 'cas' ? (value as readonly Json[]) : [];
    const record = f === 'cas' ? to : completion.value;
    this.#latest = record;
    if (record !== candidate.record) [candidate.record, candidate.sinceNs] = [record, nowNs];
    if (holderOf(record) !== candidate.name) candidate.actsUntilNs = 0;
    else if (f === 'cas') {
      if (holderOf(from) === VACANT) counts.acquisitions++;
      else if (holderOf(from) !== candidate.name) counts.takeovers++;
      const isActing = (one: Candidate): boolean => one.actsUntilNs > nowNs;
      if (!isActing(candidate) && this.#candidates.values().some(isActing))
        counts.overlappingHolders++;
      candidate.actsUntilNs = nowNs + RENEW_DEADLINE_SHARE * leaseNs;
    }
  }
}
