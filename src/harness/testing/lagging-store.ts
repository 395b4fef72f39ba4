import type { Json } from '../../../checker/index.ts';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import type { Target } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';

/** Returns the time up to which a server has applied the writes, at a given time. */
export type Replay = (nowNs: number) => number;

export const lagBy =
  (lagNs: number): Replay =>
  (nowNs) =>
    nowNs - lagNs;
export const stopAt =
  (stopNs: number): Replay =>
  (nowNs) =>
    Math.min(nowNs, stopNs);

/** An in-memory primary with replicas. The first endpoint accepts the writes. */
export class LaggingStore {
  /** The number of requests and connections that each endpoint has received. */
  readonly requests: Map<string, number> = new Map();
  readonly #clock: Clock;
  readonly #endpoints: readonly (readonly Replay[])[];
  readonly #versions = new Map<string, { value: Json; atNs: number }[]>();
  #connections = 0;
  /** Returns true for an acknowledged write that the store discards. */
  dropsWrite: (nowNs: number) => boolean = () => false;
  isDown: (node: string, nowNs: number) => boolean = () => false;
  /** Returns true for a write that takes effect without an acknowledgment. */
  losesResponse: (nowNs: number) => boolean = () => false;
  /** Returns the endpoint that serves a read in place of `node`, and how the read gets there. */
  passesOnRead: (
    node: string,
    nowNs: number,
  ) => { readonly servedBy: string; readonly isRedirected?: true } | undefined = () => undefined;
  reportsRoles = true;

  /** @param endpoints - the servers behind each endpoint, which get its connections in turn */
  constructor(clock: Clock, endpoints: readonly (readonly Replay[])[]) {
    this.#clock = clock;
    this.#endpoints = endpoints;
  }

  get keyCount(): number {
    return this.#versions.size;
  }

  cluster(): Cluster {
    return {
      nodes: this.#endpoints.map((_, i) => nodeId(`n${i + 1}`)),
      url: (node) => node,
      onUnexpectedExit: () => {},
      [Symbol.asyncDispose]: async () => {},
    };
  }

  target(): Target {
    return {
      name: 'lagging',
      readModes: ['any'],
      functions: ['read', 'write'],
      promises: () => ({ consistency: 'weaker', note: 'replicas lag' }),
      resolveSettings: (settings) => settings,
      probe: async (node) => {
        this.#count(node);
        if (!this.reportsRoles) return {};
        return node === 'n1' ? { role: 'leader' } : { role: 'follower', isReadOnly: true };
      },
      connect: (node) => this.#connect(node),
    };
  }

  #count(node: string): void {
    this.requests.set(node, (this.requests.get(node) ?? 0) + 1);
  }

  #serversOf(node: string): readonly Replay[] {
    return this.#endpoints[Number(node.slice(1)) - 1] ?? [];
  }

  #connect(node: string): Client {
    const servers = this.#serversOf(node);
    const replay = servers[this.#connections++ % servers.length] ?? lagBy(0);
    const { signal } = new AbortController();
    this.#count(node);
    return {
      invoke: async (invocation) => {
        this.#count(node);
        await this.#clock.sleep(MILLISECOND, signal);
        const completion = this.#apply(node, invocation, replay);
        await this.#clock.sleep(MILLISECOND, signal);
        return completion;
      },
      [Symbol.asyncDispose]: async () => {},
    };
  }

  #apply(node: string, { f, key = '', value }: Invocation, replay: Replay): Completion {
    const [nowNs, versions] = [this.#clock.now(), getOrCreate(this.#versions, key, () => [])];
    if (this.isDown(node, nowNs)) return { type: 'fail', error: 'the node is down' };
    const passed = f === 'read' ? this.passesOnRead(node, nowNs) : undefined;
    const [ofServer = replay] = (passed && this.#serversOf(passed.servedBy)) ?? [];
    const appliedNs = ofServer(nowNs);
    if (f === 'read')
      return {
        type: 'ok',
        value: versions.findLast(({ atNs }) => atNs <= appliedNs)?.value ?? null,
        ...passed,
      };
    if (node !== 'n1') return { type: 'fail', error: 'the node is read-only' };
    if (!this.dropsWrite(nowNs)) versions.push({ value, atNs: nowNs });
    return this.losesResponse(nowNs) ? { type: 'info', error: 'timeout' } : { type: 'ok', value };
  }
}
