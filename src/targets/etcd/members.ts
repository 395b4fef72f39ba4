import type { JsonObject } from '../responses.ts';
import { asObject, type EtcdApiClient, asObjects } from './gateway.ts';

/** The URLs of launched nodes by name. etcd's member list omits non-members. */
export class LaunchedNodeUrls {
  /** The advertised URLs, by which etcd identifies a member that has not started. */
  readonly peerUrls: Map<string, string> = new Map();
  /** The client URLs at which nodes were seen in standby. */
  readonly standbyUrls: Map<string, string> = new Map();
}

/** Maps etcd's numeric member ids to the node names that histories use. */
export class MemberIdNameMap {
  readonly #names = new Map<string, string>();

  /** Returns undefined until the member list has been loaded. */
  nameOf(id: unknown): string | undefined {
    return typeof id === 'string' ? this.#names.get(id) : undefined;
  }

  /** Returns the latest id, because a member that was removed and added again has a new one. */
  idOf(name: string): string | undefined {
    return [...this.#names].findLast(([, known]) => known === name)?.[0];
  }

  /** Loads the member list from one node. A stale list is fine, because names never change. */
  async loadMemberList(gateway: EtcdApiClient, timeoutNs: number): Promise<void> {
    const result = await gateway.send('/v3/cluster/member/list', {}, timeoutNs);
    if (result.type !== 'answer') return;
    for (const { ID: id, name } of asObjects(result.response['members'])) {
      // A member that has not started yet has no name.
      if (typeof id !== 'string' || typeof name !== 'string') continue;
      // Reinsert the entry, so that current members come last.
      this.#names.delete(id);
      this.#names.set(id, name);
    }
  }
}

export function headerOf(response: JsonObject): JsonObject {
  return asObject(response['header']) ?? {};
}
