import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { judgeFile } from './judge.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-etcd-report-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** Formats an operation as Go's `json.MarshalIndent` does, including unset members. */
function operation(
  ClientId: number,
  [Call, Return]: readonly [number, number],
  input: { readonly [name: string]: Json },
  output: { readonly [name: string]: Json },
): string {
  const none = { Range: null, Txn: null, LeaseGrant: null, LeaseRevoke: null, Defragment: null };
  const Input = { ...none, ...input };
  const Output = { ...none, PartialResponse: false, Error: '', Revision: 0, ...output };
  return `${JSON.stringify({ ClientId, Input, Call, Output, Return }, undefined, 2)}\n`;
}

const value = (text: string): Json => ({ Value: text, Hash: 0 });
const put = (key: string, text: string, conditions: readonly Json[] = []) => ({
  Type: 'txn',
  Txn: {
    Conditions: conditions,
    OperationsOnSuccess: [
      {
        Type: 'put-operation',
        Range: { Start: '', End: '', Limit: 0 },
        Put: { Key: key, Value: value(text), LeaseID: 0 },
        Delete: { Key: '' },
      },
    ],
    OperationsOnFailure: [],
  },
});
const done = (Revision: number, Failure = false) => ({
  Revision,
  Txn: { Failure, Results: Failure ? [] : [{ KVs: null, Count: 0, Deleted: 0 }] },
});
const range = (Start: string, Revision = 0) => ({
  Type: 'range',
  Range: { Start, End: '', Limit: 0, Revision },
});
const found = (Revision: number, Key: string, text: string, ModRevision: number) => ({
  Revision,
  Range: { KVs: [{ Key, Value: value(text), ModRevision }], Count: 1 },
});

/** Writes a two-client report in which the last read returns `seen`. */
function report(name: string, seen: { readonly [name: string]: Json }): string {
  const clients = [
    [
      operation(1, [0, 10], put('x', 'a'), done(2)),
      operation(1, [20, 30], put('x', 'b', [{ Key: 'x', ExpectedRevision: 2 }]), done(3)),
      operation(1, [40, 50], put('x', 'c'), { Error: 'etcdserver: request timed out' }),
    ],
    [
      operation(2, [12, 18], range('x'), found(2, 'x', 'a', 2)),
      operation(2, [32, 38], put('x', 'd', [{ Key: 'x', ExpectedRevision: 2 }]), done(3, true)),
      operation(2, [52, 55], range('x', 2), found(3, 'x', 'a', 2)),
      operation(2, [60, 70], range('x'), seen),
    ],
  ];
  const root = path.join(directory, name);
  for (const [i, operations] of clients.entries()) {
    const folder = path.join(root, `client-${i + 1}`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(path.join(folder, 'operations.json'), operations.join(''));
  }
  return root;
}

let good = '';
beforeAll(() => {
  good = report('good', found(4, 'x', 'c', 4));
});

test('an etcd robustness report is checked with the operations of all clients', async () => {
  const judged = await judgeFile(good);
  expect(judged.verdict).toMatchObject({ valid: true, model: 'etcd', completed: 6, crashed: 1 });
  expect(judged.remarks).toEqual([expect.stringContaining('revisions')]);
  // The write that timed out may be lost, but an older value must not reappear.
  const lost = await judgeFile(report('lost', found(3, 'x', 'b', 3)));
  expect(lost.verdict.valid).toBe(true);
  const stale = await judgeFile(report('stale', found(2, 'x', 'a', 2)));
  expect(stale.verdict).toMatchObject({ valid: false });
});

test('the operations file of a single etcd client is rejected', async () => {
  const one = path.join(good, 'client-2', 'operations.json');
  await expect(judgeFile(one)).rejects.toMatchObject({ code: 'GONG-E110' });
});
