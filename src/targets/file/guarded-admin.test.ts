import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import type { TargetAdmin } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { NeverSentError } from '../http/http-client.ts';
import { validateTargetDefinition } from './definition.ts';
import { wrapAdminCatchingErrors } from './guarded-target.ts';
import { UserCodeBoundary } from './user-code.ts';

const LIMIT_NS = 20 * MILLISECOND;
const VOTERS = [nodeId('n1')];

const guarded = (admin: object): TargetAdmin =>
  wrapAdminCatchingErrors(admin, new UserCodeBoundary('./mine.ts'));

const changed = (response: () => unknown) =>
  guarded({ changeMembers: response }).changeMembers?.('', VOTERS, LIMIT_NS);

const transferred = (response: () => unknown) =>
  guarded({ transferLeadership: response }).transferLeadership?.('', nodeId('n1'), LIMIT_NS);

test.each([
  ['a membership change', changed] as const,
  ['a leadership transfer', transferred] as const,
])(
  "a target file's valid result for %s is passed on, and any other is an unknown outcome",
  async (_, send) => {
    expect(await send(async () => ({ type: 'done', more: 1 }))).toEqual({ type: 'done' });
    const refused = { type: 'refused', error: 'not the leader' };
    expect(await send(() => refused)).toEqual(refused);
    for (const invalid of [undefined, null, 7, 'done', {}, { type: 'ok' }, { type: 'refused' }]) {
      expect(await send(() => invalid)).toMatchObject({ type: 'unknown' });
    }
    const lost = new Error('socket hang up');
    expect(await send(async () => Promise.reject(lost))).toEqual({
      type: 'unknown',
      error: 'socket hang up',
    });
    const unsent = new NeverSentError('nobody listens');
    expect(await send(async () => Promise.reject(unsent))).toMatchObject({ type: 'refused' });
  },
);

test('an admin request that never settles times out with an unknown outcome', async () => {
  expect(await changed(() => new Promise(() => {}))).toMatchObject({
    type: 'unknown',
    error: expect.stringContaining('timed out') as unknown,
  });
});

test('a member list is accepted only if it consists of node names', async () => {
  const parse = async (response: unknown) =>
    guarded({ members: async () => response }).members?.('', LIMIT_NS);
  expect(await parse({ voters: ['n1', 'n2'] })).toEqual({
    voters: ['n1', 'n2'],
    outgoing: [],
    learners: [],
  });
  const complete = { voters: ['n1'], outgoing: ['n2'], learners: ['n3'] };
  expect(await parse(complete)).toEqual(complete);
  for (const invalid of [undefined, null, [], { voters: 'n1' }, { voters: [1] }]) {
    expect(await parse(invalid)).toBeUndefined();
  }
  expect(
    await guarded({ members: async () => Promise.reject(new Error('down')) }).members?.('', 1),
  ).toBeUndefined();
});

test('admin operations that the target file does not define are absent', () => {
  expect(guarded({})).toEqual({});
  expect(Object.keys(guarded({ members: () => undefined }))).toEqual(['members']);
});

test("a target file's admin object may contain only known functions", () => {
  const target = {
    functions: ['read'],
    promises: () => ({ consistency: 'linearizable' }),
    probe: async () => ({}),
    connect: () => ({}),
  };
  const read = (admin: unknown) => () =>
    validateTargetDefinition('./mine.ts', { ...target, admin });
  expect(read({ members: () => undefined })).not.toThrow();
  expect(read({ members: 'n1' })).toThrow('target.admin has the wrong type');
  expect(read({ member: () => undefined })).toThrow('target.admin.member');
});
