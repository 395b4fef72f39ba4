import type Redlock from 'redlock';
import type { Json } from '../../../../checker/index.ts';
import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import { Connection, countdown } from '../connection.ts';
import type { Grants } from './grants.ts';
import { ScriptServer } from './server.ts';

/** Every lock of Redlock expires. Thirty days stand for one that does not: no run is that long. */
const FOR_GOOD_MS = 30 * 24 * 3_600_000;
/** The package waits for all servers, so a silent one gets only this share of an operation's time. */
const SERVER_SHARE = 1 / 5;

/** What one operation works with. */
interface Attempt {
  readonly redlock: Redlock;
  readonly servers: readonly ScriptServer[];
  readonly key: string;
  readonly value: Json;
}

/**
 * An application that takes locks with the package. It stands for one on the machine of its node: it reaches the
 * other servers through that node's links, and does nothing while the node is down.
 *
 * It holds a lock from the grant until it begins to release it, or until the time that the package named is over.
 * The history says only that, because Redlock promises only that no two hold a lock at once.
 */
export class LockClient implements Client {
  readonly #own: Connection;
  readonly #all: readonly Connection[];
  readonly #grants: Grants;

  constructor(url: string, others: readonly string[], grants: Grants) {
    this.#own = new Connection(url);
    this.#all = [this.#own, ...others.map((other) => new Connection(other))];
    this.#grants = grants;
  }

  async invoke({ f, key = 'gong', value }: Invocation, deadlineNs: number): Promise<Completion> {
    const leftNs = countdown(deadlineNs);
    const { default: Package } = await import('redlock');
    const ping = await this.#own.exchange(['PING'], leftNs() / 2);
    // Nothing about the lock was sent yet.
    if (ping.type !== 'reply') return { type: 'fail', error: ping.error };
    const timeoutNs = (): number => Math.min(leftNs(), deadlineNs * SERVER_SHARE);
    const servers = this.#all.map((connection) => new ScriptServer(connection, timeoutNs));
    const attempt = { redlock: new Package(servers, { retryCount: 0 }), servers, key, value };
    if (f === 'acquire') return this.#acquire(attempt);
    const [token, leaseMs = null]: readonly Json[] = Array.isArray(value) ? value : [value];
    const lock = this.#grants.take(key, Number(token));
    // The package needs the object of a grant, so nothing can be sent.
    if (lock === undefined) return { type: 'fail', error: 'this grant is over or in use' };
    if (lock.expiration <= Date.now()) return { type: 'ok', value, applied: false };
    if (f === 'release') return release(attempt, lock);
    // A lock that does not expire has no time to extend: its holder just keeps it.
    if (leaseMs !== null && !(await isExtended(attempt, lock, Number(leaseMs)))) {
      return { type: 'ok', value, applied: false };
    }
    this.#grants.keep(key, lock, Number(token));
    return { type: 'ok', value };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((connection) => connection[Symbol.asyncDispose]()));
  }

  async #acquire({ redlock, servers, key, value }: Attempt): Promise<Completion> {
    const lock = await redlock.lock(key, Number(value ?? FOR_GOOD_MS)).catch(refused);
    if (lock !== undefined) return { type: 'ok', value: this.#grants.keep(key, lock) };
    const answers = servers.filter(({ first }) => typeof first === 'number').length;
    if (answers > servers.length / 2 && this.#grants.isHeld(key)) {
      return { type: 'ok', value: null, applied: false };
    }
    // Redlock may refuse a free lock, as when votes are split. Whatever servers do later, nobody got it.
    return { type: 'fail', error: `not granted: ${votesOf(servers)}` };
  }
}

async function release(
  { redlock, servers, value }: Attempt,
  lock: Redlock.Lock,
): Promise<Completion> {
  const done = await redlock.unlock(lock).then(() => true, refused);
  // Without a majority of answers the lock may be free, or become free later.
  return done === true
    ? { type: 'ok', value }
    : { type: 'info', error: `not released: ${votesOf(servers)}` };
}

/** False when the lock is lost: the package gives it up when an extension fails. */
async function isExtended(
  { redlock }: Attempt,
  lock: Redlock.Lock,
  leaseMs: number,
): Promise<boolean> {
  const { expiration } = lock;
  const extended = await redlock.extend(lock, leaseMs).catch(refused);
  // If its time ran out meanwhile, another client may have had it in between.
  return extended !== undefined && Date.now() < expiration;
}

/** The package reports a missing majority as a `LockError`. Anything else is a bug. */
function refused(error: unknown): undefined {
  if (error instanceof Error && error.name === 'LockError') return undefined;
  throw error;
}

function votesOf(servers: readonly ScriptServer[]): string {
  const answers = servers.map(({ first }) => first);
  const error = answers.find((one) => one instanceof Error);
  const votes = `${answers.filter((one) => one === 1).length} of ${servers.length} servers agreed`;
  return error === undefined ? votes : `${votes} (${error.message})`;
}
