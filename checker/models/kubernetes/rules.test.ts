import { expect, test } from 'vitest';
import { checkKey, findMalformed } from '../../check.ts';
import type { Json, Operation } from '../../history/history.ts';
import { GUARANTEE_DESCRIPTIONS } from './violation.ts';
import type { Call } from './calls.ts';
import { kubernetes } from './index.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

const ok = (f: string, input: Json, output: Json): Call => ({
  f,
  input,
  output,
  outcome: 'ok',
  applied: true,
});
const lost = (call: Call): Call => ({ ...call, outcome: 'info', output: null });
const refused = (call: Call, revision: number, ...objects: Json[]): Call => ({
  ...call,
  output: { revision, objects },
  applied: false,
});

/** Builds the object "a", whose value is ten times the revision that wrote it. */
const a = (mod: number, more = {}) => ({ name: 'a', mod, value: 10 * mod, ...more });
const put = (previous: number, mod: number) => a(mod, { previous });
const gone = (previous: number, mod: number) => a(mod, { previous, value: null });
const create = (revision: number, more = {}) =>
  ok('create', { name: 'a', value: 10 * revision, ...more }, { revision });
const update = (mod: number, revision: number) => ok('update', a(revision, { mod }), { revision });
const remove = (mod: number, revision: number) => ok('delete', { name: 'a', mod }, { revision });
const list = (revision: number, ...objects: Json[]) => ok('list', null, { revision, objects });
const watch = (after: number, ...events: Json[]) => ok('watch', { after }, events);
const revoke = (revision: number) => ok('revoke', 'L', { revision });
const LEASED = { lease: 'L' };
const EXPIRING = { ...LEASED, expires: true };
const TWO = [create(2), update(2, 4)];

/** Builds a sequential history. */
function historyOf(calls: readonly Call[]): readonly Operation[] {
  return calls.map((call, process) => {
    const invoke = 2 * process;
    const end = call.outcome === 'ok' ? invoke + 1 : Infinity;
    const times = { invoke, return: end, invokeTime: invoke * 1e9, returnTime: end * 1e9 };
    return {
      ...call,
      ...times,
      id: invoke,
      process,
      key: undefined,
      node: undefined,
      servedBy: undefined,
    };
  });
}

/** Returns `accepted`, or the explanation without processes and times. */
function judge(...calls: readonly Call[]): string {
  const history = historyOf(calls);
  expect(findMalformed(history, kubernetes)).toBeUndefined();
  const verdict = checkKey(history, kubernetes, UNLIMITED);
  if (verdict.valid === false) return verdict.sentence.replaceAll(/ by process \d+ at \S+ s/g, '');
  return verdict.valid === true ? 'accepted' : 'unknown';
}

test('a list must not be stale, but a watch may lag', () => {
  expect(judge(...TWO, list(4, a(4)), watch(1, put(0, 2)))).toBe('accepted');
  expect(judge(...TWO, list(3, a(2)))).toBe(
    `list returned revision 3, but update had already changed "a" in revision 4: ${GUARANTEE_DESCRIPTIONS.fresh}`,
  );
});

test('a list must return the state at its revision', () => {
  expect(judge(...TWO, list(9, a(4)))).toBe('accepted');
  expect(judge(...TWO, list(9, a(2)))).toBe(
    `list found "a" = 20 (written in revision 2) at revision 9, but update wrote "a" = 40 in revision 4: ${GUARANTEE_DESCRIPTIONS.snapshot}`,
  );
  expect(judge(create(2), list(2))).toContain('list found no "a" at revision 2');
  expect(judge(create(2), list(2, a(2), a(2)))).toContain('found "a" twice');
  expect(judge(lost(create(5)), list(4, a(5)))).toContain(GUARANTEE_DESCRIPTIONS.snapshot);
});

test('a watch must deliver events in order and exactly once, also after it resumes', () => {
  expect(judge(...TWO, watch(1, put(0, 2)), watch(2, put(2, 4)))).toBe('accepted');
  expect(judge(...TWO, watch(1, put(2, 4), put(0, 2)))).toBe(
    `watch delivered the change of "a" in revision 2 after a change in revision 4: ${GUARANTEE_DESCRIPTIONS.ordered}`,
  );
  expect(judge(...TWO, watch(1, put(0, 2), put(0, 2)))).toContain('in revision 2 twice');
  expect(judge(...TWO, watch(2, put(0, 2)))).toContain('although the watch began after revision 2');
});

test('a watch must not skip an event, including a lease expiry', () => {
  const b = create(3, { name: 'b' });
  expect(judge(create(2), b, update(2, 4), watch(3, put(2, 4)))).toBe('accepted');
  expect(judge(create(2), b, update(2, 4), watch(2, put(2, 4)))).toBe(
    `watch went from revision 2 to 4 without an event for "b" in revision 3, but create wrote "b" = 30 in revision 3: ${GUARANTEE_DESCRIPTIONS.complete}`,
  );
  const again = [create(2, EXPIRING), create(5)];
  expect(judge(...again, watch(2, gone(2, 3), put(0, 5)))).toBe('accepted');
  expect(judge(...again, watch(2, put(0, 5)))).toContain('as its first change after revision 2');
});

test('every version must come from a write, which may be indeterminate', () => {
  expect(judge(lost(create(2)), list(1), watch(1, put(0, 2)))).toBe('accepted');
  expect(judge(watch(1, put(0, 2)), lost(create(2)))).toBe(
    'watch reported that a client wrote "a" = 20 in revision 2, but no write invoked by then ' +
      `could have created that version: ${GUARANTEE_DESCRIPTIONS.written}`,
  );
  expect(judge(lost(create(2)), list(3, a(3)))).toContain(GUARANTEE_DESCRIPTIONS.written);
  expect(judge(...TWO, refused(update(2, 5), 4, a(4)), list(5, a(5)))).toContain(
    GUARANTEE_DESCRIPTIONS.written,
  );
});

test('a write succeeds if and only if its precondition holds', () => {
  expect(judge(...TWO, refused(update(2, 5), 4, a(4)), remove(4, 6), create(7))).toBe('accepted');
  expect(judge(...TWO, update(2, 5))).toBe(
    `update replaced "a" of revision 2 in revision 5, but update wrote "a" = 40 in revision 4: ${GUARANTEE_DESCRIPTIONS.guarded}`,
  );
  expect(judge(...TWO, remove(2, 5))).toContain(GUARANTEE_DESCRIPTIONS.guarded);
  expect(judge(create(2), create(3))).toContain(GUARANTEE_DESCRIPTIONS.guarded);
  expect(judge(refused(create(2), 1))).toBe(
    'create was rejected, but it found no "a" at revision 1, which satisfies its ' +
      `precondition: ${GUARANTEE_DESCRIPTIONS.guarded}`,
  );
  expect(judge(...TWO, lost(update(2, 5)), watch(4, put(4, 5)))).toContain(
    GUARANTEE_DESCRIPTIONS.written,
  );
});

test('every write gets a new revision', () => {
  expect(judge(create(2), create(3, { name: 'b' }))).toBe('accepted');
  expect(judge(create(2), create(2, { name: 'b' }))).toContain(GUARANTEE_DESCRIPTIONS.unique);
});

test('an object exists until it is deleted or its lease ends', () => {
  expect(judge(create(2), lost(remove(2, 3)), list(5))).toBe('accepted');
  expect(judge(create(2, EXPIRING), list(5))).toBe('accepted');
  expect(judge(create(2, LEASED), lost(revoke(3)), list(5))).toBe('accepted');
  expect(judge(create(2, LEASED), list(5))).toBe(
    'create wrote "a" = 20 with lease "L" in revision 2, and list found no "a" at revision 5, ' +
      `but no delete or lease expiry could have removed the object: ${GUARANTEE_DESCRIPTIONS.kept}`,
  );
  // The update detached the object from its lease.
  expect(judge(create(2, EXPIRING), update(2, 4), watch(4, gone(4, 5)))).toContain(
    GUARANTEE_DESCRIPTIONS.kept,
  );
});

test('an object is deleted when its lease is revoked', () => {
  expect(judge(create(2, LEASED), revoke(3), list(3), watch(2, gone(2, 3)))).toBe('accepted');
  expect(judge(create(2, LEASED), revoke(3), list(3, a(2, LEASED)))).toBe(
    `list found "a" = 20 with lease "L" (written in revision 2) at revision 3, but revoke had revoked that lease by revision 3: ${GUARANTEE_DESCRIPTIONS.revoked}`,
  );
  expect(judge(revoke(3), create(4, LEASED))).toContain(GUARANTEE_DESCRIPTIONS.revoked);
});

test.each([ok('list', null, []), watch(1, a(2)), update(0, 2), create(2, { value: null })])(
  'a Kubernetes $f with a value of the wrong shape is malformed',
  (call) => {
    expect(findMalformed(historyOf([call]), kubernetes)?.message).toContain(
      'expected a value like',
    );
  },
);

const bookmark = (revision: number) => ({ bookmark: revision });
const informerWatch = (after: number, objects: Json[], ...events: Json[]) =>
  ok('watch', { after, objects }, { events });
const removeWithoutRevision = (mod: number) => ok('delete', { name: 'a', mod }, null);

test('a bookmark must not precede an event up to its revision', () => {
  expect(judge(...TWO, watch(2, bookmark(3), put(2, 4), bookmark(9)))).toBe('accepted');
  expect(judge(...TWO, watch(2, bookmark(4), put(2, 4)))).toContain(
    'after a bookmark for revision 4',
  );
  expect(judge(...TWO, watch(2, bookmark(5)))).toContain(GUARANTEE_DESCRIPTIONS.complete);
});

test('a cached list may be stale, but must return the state at its revision', () => {
  const cached = (revision: number) =>
    ok('list', null, { revision, objects: [a(2)], cached: true });
  expect(judge(...TWO, cached(3))).toBe('accepted');
  expect(judge(...TWO, cached(4))).toContain(GUARANTEE_DESCRIPTIONS.snapshot);
});

test('a watch must deliver a deletion whose response had no revision', () => {
  const deleted = [create(2), removeWithoutRevision(2), list(5)];
  expect(judge(...deleted, informerWatch(2, [a(2)], gone(2, 3), bookmark(6)))).toBe('accepted');
  expect(judge(...deleted, informerWatch(2, [a(2)], bookmark(6)))).toBe(
    `watch still had "a" of revision 2 when it reached revision 6, but list found no "a" at revision 5: ${GUARANTEE_DESCRIPTIONS.complete}`,
  );
});

test('an event after a skipped version is explained by that version', () => {
  const sentence = judge(...TWO, removeWithoutRevision(4), informerWatch(2, [a(2)], gone(2, 5)));
  expect(sentence).toContain(GUARANTEE_DESCRIPTIONS.complete);
});

test('a deletion without a revision uses up its precondition, unless it was rejected or lost', () => {
  const deletion = removeWithoutRevision(2);
  expect(judge(create(2), deletion, update(2, 4))).toContain(
    'succeeded with the same precondition',
  );
  expect(judge(...TWO, deletion)).toContain(GUARANTEE_DESCRIPTIONS.guarded);
  expect(judge(...TWO, { ...deletion, applied: false })).toBe('accepted');
  expect(judge(...TWO, lost(deletion))).toBe('accepted');
});

test('only a cached or a concurrent list may show a version after its deletion', () => {
  const deleted = [create(2), removeWithoutRevision(2)];
  expect(judge(...deleted, list(9, a(2)))).toBe(
    `list found "a" = 20 (written in revision 2) at revision 9, but delete had already deleted that version: ${GUARANTEE_DESCRIPTIONS.fresh}`,
  );
  expect(judge(...deleted, ok('list', null, { revision: 9, objects: [a(2)], cached: true }))).toBe(
    'accepted',
  );
  const concurrent = historyOf([...deleted, list(9, a(2))]).map((one) =>
    one.f === 'delete' ? { ...one, return: 7, returnTime: 7e9 } : one,
  );
  expect(checkKey(concurrent, kubernetes, UNLIMITED)).toMatchObject({
    valid: true,
    engine: 'revisions',
  });
});

test('an event must have the type of its change', () => {
  const typed = (first: string, second: string) =>
    judge(
      ...TWO,
      watch(1, a(2, { previous: 0, type: first }), a(4, { previous: 2, type: second })),
    );
  expect(typed('ADDED', 'MODIFIED')).toBe('accepted');
  expect(typed('MODIFIED', 'MODIFIED')).toContain(
    '"MODIFIED" in revision 2 for "a", which was absent',
  );
  expect(typed('ADDED', 'CHANGED')).toContain(GUARANTEE_DESCRIPTIONS.typed);
});
