import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { judgeFile } from './judge.ts';
import {
  deleteOp,
  txnResponse,
  rangeResponse,
  rangeOp,
  makeKeyValueRecord,
  INT64_MAX_TEXT,
  formatEtcd35Operation,
  formatEtcd37Operation,
  putOp,
  rangeRequest,
  makeTxnRequest,
  writeReport,
  type JsonObject,
  type Operation,
} from './testing/etcd-report.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-etcd-versions-'));
afterAll(() => rmSync(directory, { recursive: true }));

let reports = 0;
async function checkReport(...clients: readonly (readonly Operation[])[]) {
  const { verdict, remarks } = await judgeFile(
    writeReport(path.join(directory, String(reports++)), clients),
  );
  return { valid: verdict.valid, completed: verdict.completed, crashed: verdict.crashed, remarks };
}

/** Writes two keys: a is 1 at revision 2, and b is 2 at revision 3. */
const AB: readonly Operation[] = [
  formatEtcd37Operation(1, [10, 20], makeTxnRequest([putOp('a', '1')]), txnResponse(2, {})),
  formatEtcd37Operation(1, [30, 40], makeTxnRequest([putOp('b', '2')]), txnResponse(3, {})),
];
const ALL = { Start: 'a', End: 'z' };
const LATER = [50, 60] as const;

test.each<[verdict: 'legal' | 'illegal', what: string, asked: JsonObject, answer: JsonObject]>([
  [
    'legal',
    'keys without values',
    { KeysOnly: true },
    rangeResponse(3, [makeKeyValueRecord('a', '', 2), makeKeyValueRecord('b', '', 3)]),
  ],
  [
    'legal',
    'the first key',
    { KeysOnly: true, Limit: 1 },
    rangeResponse(3, [makeKeyValueRecord('a', '', 2)], 2),
  ],
  [
    'illegal',
    'more keys than its limit',
    { KeysOnly: true, Limit: 1 },
    rangeResponse(3, [makeKeyValueRecord('a', '', 2), makeKeyValueRecord('b', '', 3)]),
  ],
  [
    'illegal',
    'the wrong key first',
    { KeysOnly: true, Limit: 1 },
    rangeResponse(3, [makeKeyValueRecord('b', '', 3)], 2),
  ],
  [
    'illegal',
    'one key too few',
    { KeysOnly: true },
    rangeResponse(3, [makeKeyValueRecord('a', '', 2)]),
  ],
  [
    'illegal',
    'a key with a wrong revision',
    { KeysOnly: true },
    rangeResponse(3, [makeKeyValueRecord('a', '', 3), makeKeyValueRecord('b', '', 3)]),
  ],
  [
    'illegal',
    'values despite KeysOnly',
    { KeysOnly: true },
    rangeResponse(3, [makeKeyValueRecord('a', '1', 2), makeKeyValueRecord('b', '', 3)]),
  ],
  [
    'illegal',
    'no values without KeysOnly',
    {},
    rangeResponse(3, [makeKeyValueRecord('a', '', 2), makeKeyValueRecord('b', '', 3)]),
  ],
  [
    'legal',
    'all keys from a start key on',
    { Start: 'b', End: '\0' },
    rangeResponse(3, [makeKeyValueRecord('b', '2', 3)]),
  ],
  ['legal', 'a count', { CountOnly: true }, rangeResponse(3, [], 2)],
  [
    'legal',
    'a count that ignores its limit',
    { CountOnly: true, Limit: 1 },
    rangeResponse(3, [], 2),
  ],
  [
    'legal',
    'a count instead of keys',
    { CountOnly: true, KeysOnly: true },
    rangeResponse(3, [], 2),
  ],
  ['illegal', 'a stale count', { CountOnly: true }, rangeResponse(2, [], 1)],
  [
    'illegal',
    'a stale count with the newest revision',
    { CountOnly: true },
    rangeResponse(3, [], 1),
  ],
])('it is %s for an etcd 3.7 range request to return %s', async (verdict, _, request, answer) => {
  const valid = verdict === 'legal';
  const read = formatEtcd37Operation(2, LATER, rangeRequest({ ...ALL, ...request }), answer);
  expect(await checkReport(AB, [read])).toEqual({ valid, completed: 3, crashed: 0, remarks: [] });
  // Check the same range request inside a transaction.
  const inside = txnResponse(Number(answer['Revision']), answer['Range'] as JsonObject);
  const transaction = formatEtcd37Operation(
    2,
    LATER,
    makeTxnRequest([rangeOp({ ...ALL, ...request })]),
    inside,
  );
  expect(await checkReport(AB, [transaction])).toMatchObject({ valid });
});

test('a count after a delete no longer includes the deleted key', async () => {
  const gone = formatEtcd37Operation(
    2,
    LATER,
    makeTxnRequest([deleteOp('a')]),
    txnResponse(4, { Deleted: 1 }),
  );
  const counted = (count: number): Operation =>
    formatEtcd37Operation(
      3,
      [70, 80],
      rangeRequest({ ...ALL, CountOnly: true }),
      rangeResponse(4, [], count),
    );
  expect(await checkReport(AB, [gone], [counted(1)])).toMatchObject({ valid: true });
  expect(await checkReport(AB, [gone], [counted(2)])).toMatchObject({ valid: false });
  const nothing = formatEtcd37Operation(
    2,
    LATER,
    makeTxnRequest([deleteOp('a')]),
    txnResponse(3, { Deleted: 0 }),
  );
  expect(await checkReport(AB, [nothing])).toMatchObject({ valid: false });
});

test('deleting a range removes all its keys at once', async () => {
  const keys = { Type: 'delete-operation', Delete: { Key: 'a', End: 'c' } };
  const gone = (Deleted: number): Operation =>
    formatEtcd37Operation(2, LATER, makeTxnRequest([keys]), txnResponse(4, { Deleted }));
  expect(await checkReport(AB, [gone(2)], reads(rangeResponse(4, [])))).toMatchObject({
    valid: true,
  });
  expect(await checkReport(AB, [gone(1)], reads(rangeResponse(4, [])))).toMatchObject({
    valid: false,
  });
});

const PUT_C = makeTxnRequest([putOp('c', '3')]);
const WITH_C = rangeResponse(4, [
  makeKeyValueRecord('a', '1', 2),
  makeKeyValueRecord('b', '2', 3),
  makeKeyValueRecord('c', '3', 4),
]);
const WITHOUT_C = rangeResponse(3, [
  makeKeyValueRecord('a', '1', 2),
  makeKeyValueRecord('b', '2', 3),
]);
const reads = (...answers: readonly JsonObject[]): readonly Operation[] =>
  answers.map((answer, i) =>
    formatEtcd37Operation(3, [70 + 10 * i, 75 + 10 * i], rangeRequest(ALL), answer),
  );

test.each<[what: string, write: Operation]>([
  [
    'that timed out',
    formatEtcd37Operation(2, LATER, PUT_C, { Error: 'etcdserver: request timed out' }),
  ],
  ['without a return time', formatEtcd37Operation(2, [50, INT64_MAX_TEXT], PUT_C, {})],
  [
    'with return time 0, as in older reports,',
    formatEtcd37Operation(2, [50, 0], PUT_C, { Error: 'EOF' }),
  ],
  ['with an empty response', formatEtcd37Operation(2, LATER, PUT_C, {})],
])(
  'a write %s may take effect immediately, later or never, but cannot be undone',
  async (_, write) => {
    const count = { completed: 4, crashed: 1, remarks: [] };
    expect(await checkReport(AB, [write], reads(WITH_C, WITH_C))).toEqual({
      valid: true,
      ...count,
    });
    expect(await checkReport(AB, [write], reads(WITHOUT_C, WITHOUT_C))).toEqual({
      valid: true,
      ...count,
    });
    expect(await checkReport(AB, [write], reads(WITHOUT_C, WITH_C))).toEqual({
      valid: true,
      ...count,
    });
    expect(await checkReport(AB, [write], reads(WITH_C, WITHOUT_C))).toEqual({
      valid: false,
      ...count,
    });
  },
);

test('an etcd read without a response does not affect the verdict', async () => {
  const failed = formatEtcd37Operation(2, LATER, rangeRequest(ALL), {
    Error: 'context deadline exceeded',
  });
  const endless = formatEtcd37Operation(2, [70, INT64_MAX_TEXT], rangeRequest(ALL), {});
  expect(await checkReport(AB, [failed, endless], reads(WITHOUT_C))).toMatchObject({ valid: true });
});

test('an etcd write marked as persisted must take effect at the reported revision', async () => {
  const persisted = (PersistedRevision: number, end: string | number): Operation =>
    formatEtcd37Operation(2, [50, end], PUT_C, { Persisted: true, PersistedRevision });
  for (const revision of [0, 4]) {
    expect(await checkReport(AB, [persisted(revision, 60)], reads(WITH_C))).toMatchObject({
      valid: true,
    });
    const lost = await checkReport(AB, [persisted(revision, 60)], reads(WITHOUT_C));
    expect(lost).toMatchObject({ valid: false });
    const late = await checkReport(AB, [persisted(revision, INT64_MAX_TEXT)], reads(WITHOUT_C));
    expect(late).toMatchObject({ valid: true });
  }
  expect(await checkReport(AB, [persisted(5, 60)], reads(WITH_C))).toMatchObject({ valid: false });
  // The older format of etcd 3.5 and 3.6.
  const partial = (Revision: number): Operation =>
    formatEtcd37Operation(2, LATER, PUT_C, { PartialResponse: true, Revision });
  expect(await checkReport(AB, [partial(4)], reads(WITH_C))).toMatchObject({ valid: true });
  expect(await checkReport(AB, [partial(3)], reads(WITH_C))).toMatchObject({ valid: false });
});

test('a read of an old revision must still report the newest revision', async () => {
  const old = (newest: number): Operation =>
    formatEtcd37Operation(
      2,
      LATER,
      rangeRequest(ALL, 2),
      rangeResponse(newest, [makeKeyValueRecord('a', '1', 2)]),
    );
  const remarks = [expect.stringMatching(/revisions .*\(1\)/)];
  expect(await checkReport(AB, [old(3)])).toMatchObject({ valid: true, completed: 3, remarks });
  expect(await checkReport(AB, [old(2)])).toMatchObject({ valid: false });
  const newest = formatEtcd37Operation(
    2,
    LATER,
    rangeRequest(ALL, 3),
    rangeResponse(3, [makeKeyValueRecord('a', '1', 2)]),
  );
  expect(await checkReport(AB, [newest])).toMatchObject({ valid: false, remarks: [] });
});

test('compactions and defragmentations are skipped and counted in a note', async () => {
  const others = [
    formatEtcd37Operation(
      2,
      [50, 60],
      { Type: 'compact', Compact: { Revision: 2 } },
      { Compact: {}, Revision: -1 },
    ),
    formatEtcd37Operation(
      2,
      [70, 80],
      { Type: 'defragment', Defragment: {} },
      { Defragment: {}, Revision: -1 },
    ),
  ];
  const remarks = [expect.stringMatching(/compactions.*\(2\)/)];
  expect(await checkReport(AB, others)).toEqual({ valid: true, completed: 2, crashed: 0, remarks });
});

test('an etcd transaction with an unknown operation type is rejected', async () => {
  const odd = formatEtcd37Operation(
    1,
    [10, 20],
    makeTxnRequest([{ Type: 'compact-operation' }]),
    txnResponse(2, {}),
  );
  await expect(checkReport([odd])).rejects.toThrow('range, put or delete');
});

test('a key is deleted with its lease, even if lease ids are too large for doubles', async () => {
  const [lease, other] = ['7587862072907233289', '7587862072907233290'];
  const numbered = (text: string): string =>
    text.replaceAll(/"LeaseID": "(\d+)"/g, '"LeaseID": $1');
  const makeLeaseRequest = (Type: string, LeaseID: string) => ({
    Type,
    [`L${Type.slice(1)}`]: { LeaseID },
  });
  const first = (revoked: string, revision: number): readonly Operation[] =>
    [
      formatEtcd37Operation(1, [1, 2], makeLeaseRequest('leaseGrant', lease), {
        Revision: 1,
        LeaseGrant: { LeaseID: 0 },
      }),
      formatEtcd37Operation(1, [3, 4], makeLeaseRequest('leaseGrant', other), {
        Revision: 1,
        LeaseGrant: { LeaseID: 0 },
      }),
      formatEtcd37Operation(
        1,
        [5, 6],
        makeTxnRequest([putOp('a', '1', lease)]),
        txnResponse(2, {}),
      ),
      formatEtcd37Operation(1, [7, 8], makeLeaseRequest('leaseRevoke', revoked), {
        Revision: revision,
        LeaseRevoke: {},
      }),
    ].map(numbered);
  expect(await checkReport(first(lease, 3), reads(rangeResponse(3, [])))).toMatchObject({
    valid: true,
  });
  const stays = reads(rangeResponse(2, [makeKeyValueRecord('a', '1', 2)]));
  expect(await checkReport(first(other, 2), stays)).toMatchObject({ valid: true });
  expect(await checkReport(first(other, 3), reads(rangeResponse(3, [])))).toMatchObject({
    valid: false,
  });
});

test('a long etcd value is matched by its hash', async () => {
  const put = formatEtcd37Operation(
    1,
    [10, 20],
    makeTxnRequest([putOp('a', 'x'.repeat(20))]),
    txnResponse(2, {}),
  );
  const HASH = 1525680021; // This is the FNV-1a hash of 'x'.repeat(20).
  const seen = (Hash: number): readonly Operation[] =>
    reads(rangeResponse(2, [{ Key: 'a', Value: { Hash }, ModRevision: 2, Version: 1 }]));
  expect(await checkReport([put], seen(HASH))).toMatchObject({ valid: true });
  expect(await checkReport([put], seen(HASH + 1))).toMatchObject({ valid: false });
});

test('a note reports that the etcd store was not empty initially', async () => {
  const { remarks } = await checkReport(reads(rangeResponse(7, [makeKeyValueRecord('a', '1', 2)])));
  expect(remarks).toEqual([expect.stringContaining('7')]);
});

test('the checker reads etcd reports in which every operation has the fields of all types', async () => {
  const all = { Key: '', WithPrefix: false, Limit: 0, Value: { Value: '', Hash: 0 }, LeaseID: 0 };
  const put = (Key: string, text: string) => ({
    ...all,
    Type: 'put',
    Key,
    Value: { Value: text, Hash: 0 },
  });
  const writes = [
    formatEtcd37Operation(1, [10, 20], makeTxnRequest([put('key/1', 'x')]), {
      ...txnResponse(2, {}),
      Err: null,
    }),
    formatEtcd37Operation(1, [30, 40], makeTxnRequest([put('key/2', 'y')]), {
      ...txnResponse(3, {}),
      Err: null,
    }),
    formatEtcd37Operation(1, [50, 0], makeTxnRequest([put('key/3', 'z')]), { Err: {} }),
  ];
  const list = (text: string, Count: number): readonly Operation[] => {
    const KVs = [{ Key: 'key/1', Value: { Value: text, Hash: 0 }, ModRevision: 2 }];
    const request = makeTxnRequest([
      { ...all, Type: 'range', Key: 'key/', WithPrefix: true, Limit: 1 },
    ]);
    return [formatEtcd37Operation(2, [60, 70], request, txnResponse(3, { KVs, Count }))];
  };
  const count = { completed: 3, crashed: 1, remarks: [] };
  expect(await checkReport(writes, list('x', 2))).toEqual({ valid: true, ...count });
  expect(await checkReport(writes, list('y', 2))).toEqual({ valid: false, ...count });
  expect(await checkReport(writes, list('x', 1))).toEqual({ valid: false, ...count });
});

test('the checker reads the oldest etcd 3.5 report format with nanosecond precision', async () => {
  const at = (ns: number): string => `16710123456789${String(ns).padStart(5, '0')}`;
  const op = (Type: string, Value = '') => ({ Type, Key: 'x', Value, LeaseID: 0 });
  const result = (Value = '') => ({ Value, Deleted: 0 });
  const answer = (Revision: number, value?: string, TxnResult = false) => ({
    Revision,
    Txn: { TxnResult, OpsResult: TxnResult ? null : [result(value)] },
  });
  const swap = { Conds: [{ Key: 'x', ExpectedValue: 'a' }], Ops: [op('put', 'b')] };
  const history = async (seen: string, revision: number) => {
    const file = path.join(directory, 'history.json');
    const operations = [
      formatEtcd35Operation(1, [at(0), at(10)], { Ops: [op('get')] }, answer(1)),
      formatEtcd35Operation(1, [at(20), at(30)], { Ops: [op('put', 'a')] }, answer(2)),
      formatEtcd35Operation(2, [at(40), at(50)], swap, answer(3)),
      formatEtcd35Operation(3, [at(60), at(70)], swap, answer(3, '', true)),
      formatEtcd35Operation(4, [at(65), at(90)], { Ops: [op('put', 'c')] }, { Err: {} }),
      formatEtcd35Operation(5, [at(80), at(90)], { Ops: [op('get')] }, answer(revision, seen)),
    ];
    writeFileSync(file, operations.map((each) => `${each.replaceAll(/\n */g, '')}\n`).join(''));
    const { verdict } = await judgeFile(file);
    return verdict;
  };
  expect(await history('b', 3)).toMatchObject({ valid: true, completed: 5, crashed: 1 });
  expect(await history('c', 4)).toMatchObject({ valid: true });
  expect(await history('a', 2)).toMatchObject({ valid: false });
  expect(await history('', 3)).toMatchObject({ valid: false });
});
