import { setTimeout as sleep } from 'node:timers/promises';
import type { Footprint, LoadCost, Quota } from '../../contracts/footprint.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import { formatPercent } from '../../lib/text.ts';

/** The rest of a quota is left to the other clients of the store, and to errors of the estimate. */
export const QUOTA_SHARE_MAX = 0.9;
/** Without a first reading the load is unguarded, whereas a later one must not wait for a paused node. */
const READ_TIMEOUTS_NS = { first: 15 * SECOND, later: 2 * SECOND };

export interface GuardedLoad {
  readonly footprint: Footprint;
  /** A restart may change the URL of a node. */
  readonly listUrls: () => readonly string[];
  /** If true, the guard ignores the quotas that the store enforces by eviction. */
  readonly allowsEviction: boolean;
  /** The number of guards that share the free space. Each is in its own process. */
  readonly guards: number;
  /** The most connections that all of those processes have at once. */
  readonly connections: number;
  /** The size of the values, if it is known in advance. */
  readonly valueBytes: number;
}

/** Why a load must stop. It is plain data, for another process. */
export interface FullStoreSign {
  readonly why: string;
  readonly evicts: boolean;
}

/**
 * Keeps a load below the quota of a running cluster, and notices a full store.
 *
 * A load can fill a quota between two readings of it. The guard therefore turns each reading into
 * an allowance of bytes, from which it subtracts an upper bound for each write. It reads the quota
 * again when half of the allowance is spent, so that only a nearly full store stops the load.
 */
export class QuotaGuard {
  readonly #load: GuardedLoad;
  readonly #stopped = new AbortController();
  /** The quota with the least free space at the last reading. */
  #quota: Quota | undefined;
  #sign: FullStoreSign | undefined;
  #valueBytesMax: number;
  /** These three are totals since the creation of the guard. */
  #spentBytes = 0;
  #allowedBytes = 0;
  #renewalBytes = Infinity;
  #renewal: Promise<void> | undefined;

  constructor(load: GuardedLoad) {
    this.#load = load;
    this.#valueBytesMax = load.valueBytes;
  }

  get quota(): Quota | undefined {
    return this.#quota;
  }

  get sign(): FullStoreSign | undefined {
    return this.#sign;
  }

  /** Aborts when `sign` is set. */
  get signal(): AbortSignal {
    return this.#stopped.signal;
  }

  /** The reading of the quotas that is in progress. */
  get renewal(): Promise<void> | undefined {
    return this.#renewal;
  }

  /** Returns the share of the remaining allowance that a new key would use; 0 without a quota. */
  shareOfAllowance(valueBytes: number): number {
    if (this.#quota === undefined) return 0;
    return costOfWrite(this.#quota.cost, valueBytes) / (this.#allowedBytes - this.#spentBytes);
  }

  /** Returns false if the write must not be sent. Every later write is then refused too. */
  admitWrite(valueBytes: number, mayBeNewKey: boolean): boolean {
    const quota = this.#quota;
    if (this.#sign !== undefined) return false;
    if (quota === undefined || !(mayBeNewKey || quota.cost.keepsOldValues)) return true;
    if (valueBytes > this.#valueBytesMax) this.#valueBytesMax = valueBytes;
    this.#spentBytes += costOfWrite(quota.cost, valueBytes);
    if (this.#spentBytes > this.#allowedBytes) this.#stopAt(quota, 'the writes since that reading');
    else if (this.#spentBytes >= this.#renewalBytes) void this.renew();
    return this.#sign === undefined;
  }

  /** Stops the load if the error of an operation shows that the store is full. */
  noticeError(error: string): void {
    if (this.#load.footprint.fullStorePattern.test(error))
      this.stop({ why: `the store responded: ${error.trim().slice(0, 300)}`, evicts: false });
  }

  /** Stops the load before it starts, if data of this size cannot fit. */
  requireSpace(bytes: number, subject: string): void {
    const quota = this.#quota;
    if (quota !== undefined && bytes > this.#allowedBytes - this.#spentBytes)
      this.#stopAt(quota, `${subject} of ${formatSize(bytes)}`);
  }

  /** Waits until the usage that the store reports includes the writes so far. */
  async waitForUsage(): Promise<void> {
    const lagNs = this.#quota?.cost.lagNs ?? 0;
    if (lagNs > 0 && this.#spentBytes > 0) await sleep(lagNs / MILLISECOND);
  }

  /** Reads the quotas. If no server reports one, the allowance stays. Never rejects. */
  renew(): Promise<void> {
    this.#renewalBytes = Infinity;
    return (this.#renewal ??= this.#read().finally(() => {
      this.#renewal = undefined;
      this.#renewalBytes = (this.#spentBytes + this.#allowedBytes) / 2;
    }));
  }

  async #read(): Promise<void> {
    const { footprint, listUrls, allowsEviction, guards, connections } = this.#load;
    const spentBefore = this.#spentBytes;
    await this.waitForUsage();
    const timeoutNs = READ_TIMEOUTS_NS[this.#quota === undefined ? 'first' : 'later'];
    const quotas = await footprint.readQuotas({ urls: listUrls(), timeoutNs });
    const [quota] = quotas
      .filter(({ evicts }) => !(evicts && allowsEviction))
      .toSorted((a, b) => countFreeBytes(a) - countFreeBytes(b));
    if (quota === undefined) return;
    this.#quota = quota;
    const { cost } = quota;
    if (countFreeBytes(quota) <= 0) return this.#stopAt(quota, 'any write');
    const workingBytes = cost.workingBytes(connections, this.#valueBytesMax);
    const share = (countFreeBytes(quota) - workingBytes) / guards;
    if (share <= 0)
      return this.#stopAt(
        quota,
        `buffers of ${formatSize(workingBytes)} for ${connections} connections`,
      );
    // The reading may lack the writes that were in flight, and includes at most those sent so far.
    const inFlightBytes = (connections / guards) * costOfWrite(cost, this.#valueBytesMax);
    const renewed = Math.max(0, spentBefore - inFlightBytes) + share;
    this.#allowedBytes = Math.min(Math.max(this.#allowedBytes, renewed), this.#spentBytes + share);
  }

  #stopAt(quota: Quota, subject: string): void {
    const why = `${describeQuota(quota)}, and ${subject} could exceed ${formatPercent(QUOTA_SHARE_MAX)} of it`;
    this.stop({ why, evicts: quota.evicts });
  }

  stop(sign: FullStoreSign): void {
    this.#sign ??= sign;
    this.#stopped.abort();
  }
}

export function describeQuota({ name, usedBytes, limitBytes }: Quota): string {
  return `${name} is ${formatSize(limitBytes)}, of which ${formatSize(usedBytes)} are used`;
}

function countFreeBytes({ usedBytes, limitBytes }: Quota): number {
  return QUOTA_SHARE_MAX * limitBytes - usedBytes;
}

function costOfWrite({ bytesPerWrite, valueFactor }: LoadCost, valueBytes: number): number {
  return bytesPerWrite + valueFactor * valueBytes;
}
