import type { NodeStatus, ProbeFailure, Role } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { messageOf } from '../stepwise/client.ts';
import { EMPTY_WRITE } from './requests.ts';
import { Session } from './session.ts';
import { Wire } from './wire.ts';

const ROLES: ReadonlyMap<string, Role> = new Map<string, Role>([
  ['leader', 'leader'],
  ['standalone', 'leader'],
  ['follower', 'follower'],
  ['observer', 'follower'],
]);

/**
 * Probes with `srvr`, the only four-letter command that servers allow by default. The term is the
 * epoch, which is the upper half of the last transaction id.
 */
export async function probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure> {
  const endMs = performance.now() + timeoutNs / MILLISECOND;
  using wire = new Wire(url);
  wire.send('srvr');
  const text = await wire.text(endMs).catch(messageOf);
  const role = ROLES.get(/^Mode: (\S+)$/m.exec(text)?.[1] ?? '');
  const hex = /^Zxid: (0x[0-9a-f]+)$/m.exec(text)?.[1];
  if (role === undefined || hex === undefined) {
    return { failure: text.trim().split('\n', 1)[0]?.slice(0, 200) || 'no response to srvr' };
  }
  const zxid = BigInt(hex);
  if (role === 'leader' && BigInt.asUintN(32, zxid) === 0n) await beginEpoch(url, endMs);
  const version = /^Zookeeper version: ([\d.]+)/m.exec(text)?.[1];
  return { role, term: Number(zxid >> 32n), version };
}

/** Followers report a new epoch only after its first transaction, so an idle cluster needs one. */
async function beginEpoch(url: string, endMs: number): Promise<void> {
  await using session = new Session(url);
  // If this fails, the next probe tries again.
  await session.send(EMPTY_WRITE, endMs).catch(() => {});
}
