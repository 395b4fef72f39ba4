/**
 * Finds out which requests on absent keys a user's target understands. Earlier releases never sent
 * them, so a correct target may refuse them. The history does not record these attempts.
 */
import type { Json } from '../../checker/index.ts';
import type { Client, Completion } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';
import type { AbsentKeyRequest, OmittedRequest } from '../contracts/absent-keys.ts';
import { SECOND } from '../lib/duration.ts';
import { formatError } from './file/error-text.ts';
import { connectProbe, observeWrites } from './probe-client.ts';

/** A fault can look like a refusal, so only this many failures count as one. */
const FAILURES_MAX = 3;
/** The pause before the second round. It doubles, so that a short fault cannot fail all rounds. */
const FIRST_PAUSE_NS = SECOND / 10;
const PAUSE_NS_MAX = SECOND;
/** The keys follow those of the probes for large values. */
const FIRST_PROBE_KEY = 2_100_000_000;
const PROBE_KEY_PATTERN = /(?:gong-\w+-)?(?:w\d+-)?k21\d{8}/g;

export interface AbsentKeyProbeOptions {
  readonly requests: readonly AbsentKeyRequest[];
  readonly hasWeakReads: boolean;
  /** See `WorkloadOptions.values`. */
  readonly values: number | undefined;
  readonly now: () => number;
}

type Send = (f: string, value: Json) => Promise<Completion>;

/** An attempt is `disturbed` if the node has also failed an ordinary request. */
type Attempt =
  | { readonly type: 'understood' | 'disturbed' }
  | { readonly type: 'failed'; readonly why: string };

/** Tries each request on a new key, in the background, on a node that has just acknowledged a write. */
export class AbsentKeyProbe {
  /** Grows during the run. A request that is applied wrongly counts too, so that the history shows it. */
  readonly understood: AbsentKeyRequest[] = [];
  readonly #options: AbsentKeyProbeOptions;
  readonly #failures = new Map<AbsentKeyRequest, string[]>();
  #state: 'idle' | 'probing' | 'finished' = 'idle';
  #rounds = 0;
  #keys = 0;
  #nextNs = -Infinity;

  constructor(options: AbsentKeyProbeOptions) {
    this.#options = options;
  }

  wrapTarget(target: Target): Target {
    return observeWrites(target, (node, deadlineNs) => {
      if (this.#state === 'idle' && this.#options.now() >= this.#nextNs)
        void this.#runRound(() => connectProbe(target, node), deadlineNs);
    });
  }

  /** Ends the attempts, and returns the requests that the workload has not sent. */
  finish(): readonly OmittedRequest[] {
    this.#state = 'finished';
    // A run without any acknowledged write fails for that reason.
    if (this.#rounds === 0) return [];
    return this.#options.requests
      .filter((request) => !this.understood.includes(request) && this.#isPossible(request))
      .map((request) => ({
        request,
        why: this.#failures.get(request)?.at(-1) ?? 'no attempt got a result before the run ended',
      }));
  }

  #isPossible(request: AbsentKeyRequest): boolean {
    const needed = request === 'recreate' ? (['create', 'delete'] as const) : [];
    return needed.every((one) => this.understood.includes(one));
  }

  #isOpen(request: AbsentKeyRequest): boolean {
    const failures = this.#failures.get(request)?.length ?? 0;
    return (
      !this.understood.includes(request) && failures < FAILURES_MAX && this.#isPossible(request)
    );
  }

  async #runRound(connect: () => Promise<Client>, deadlineNs: number): Promise<void> {
    this.#state = 'probing';
    const pauseNs = Math.min(PAUSE_NS_MAX, FIRST_PAUSE_NS * 2 ** this.#rounds++);
    const { requests, now } = this.#options;
    for (const request of requests) {
      if (!this.#isOpen(request)) continue;
      const attempt = await this.#attempt(request, connect, deadlineNs);
      if (this.#state !== 'probing') return;
      if (attempt.type === 'understood') this.understood.push(request);
      else if (attempt.type !== 'failed') break;
      else this.#failures.set(request, [...(this.#failures.get(request) ?? []), attempt.why]);
    }
    this.#nextNs = now() + pauseNs;
    this.#state = requests.some((one) => this.#isOpen(one)) ? 'idle' : 'finished';
  }

  async #attempt(
    request: AbsentKeyRequest,
    connect: () => Promise<Client>,
    deadlineNs: number,
  ): Promise<Attempt> {
    const onNewKey = async (act: (send: Send) => Promise<Attempt>): Promise<Attempt> => {
      const key = `k${FIRST_PROBE_KEY + this.#keys++}`;
      try {
        await using client = await connect();
        return await act((f, value) => client.invoke({ f, key, value }, deadlineNs));
      } catch (error) {
        return failed(`the client failed with "${formatError(error)}"`);
      }
    };
    const attempt = await onNewKey((send) => this.#perform(request, send));
    if (attempt.type !== 'failed' || this.#state !== 'probing') return attempt;
    const control = await onNewKey(async (send) => expectOk('write', await send('write', 0)));
    return control.type === 'understood' ? attempt : { type: 'disturbed' };
  }

  async #perform(request: AbsentKeyRequest, send: Send): Promise<Attempt> {
    const { values = Infinity, hasWeakReads } = this.#options;
    const [first, second] = [1 % values, 2 % values];
    if (request === 'expect') return expectOk('cas', await send('cas', [first, second]));
    if (request === 'create') return tryCreate(send, second);
    if ((await send('write', first)).type !== 'ok') return { type: 'disturbed' };
    const deleted = expectOk('delete', await send('delete', null));
    if (deleted.type !== 'understood') return deleted;
    if (request === 'recreate') return tryCreate(send, second);
    // A stale read would find the key absent although the delete has left it.
    const [f, value] = hasWeakReads ? ['cas', [first, second]] : ['read', null];
    const after = await send(f, value);
    if (after.type !== 'ok') return expectOk(`the next ${f}`, after);
    if (hasWeakReads ? after.applied !== false : after.value !== null)
      return failed(`the next ${f} still found a value`);
    await send('delete', null);
    return { type: 'understood' };
  }
}

/** The repetition, like that of a delete, may have any outcome. Only an invalid result would end a run. */
async function tryCreate(send: Send, value: number): Promise<Attempt> {
  const created = await send('cas', [null, value]);
  if (created.type !== 'ok') return expectOk('cas', created);
  if (created.applied === false) return failed('cas returned applied: false');
  await send('cas', [null, value]);
  return { type: 'understood' };
}

/** A hunt prints each note once, so the text must not vary with the key. */
function failed(why: string): Attempt {
  return { type: 'failed', why: why.replaceAll(PROBE_KEY_PATTERN, 'KEY') };
}

function expectOk(subject: string, completion: Completion): Attempt {
  return completion.type === 'ok'
    ? { type: 'understood' }
    : failed(`${subject} ended with "${formatError(completion.error)}"`);
}
