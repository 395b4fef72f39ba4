import { expect, test } from 'vitest';
import type { Mapping } from '../../../checker/index.ts';
import { type Flags, jsonl, run, table } from './testing/commands.ts';

const intervals = (...entries: object[]): string =>
  jsonl(
    ...entries.map((its, i) => ({ ClientId: 1, Call: 10 * i + 1, Return: 10 * i + 5, ...its })),
  );

/** Writes of 4 and 5, and a read of 4. The write of 5 completes with the given fields. */
const events = (
  phase: string,
  [call, done]: readonly string[],
  second: object,
  others: object = {},
): string =>
  jsonl(
    ...[
      { f: 'write', value: 4 },
      { f: 'write', value: 5 },
      { f: 'read', value: 4 },
    ]
      .flatMap((its, process) => [
        { process, [phase]: call, ...its },
        { process, [phase]: done, ...its, ...(process === 1 ? second : others) },
      ])
      .map((its, index) => (phase === 'type' ? { index, time: index, ...its } : its)),
  );
const calls = (second: object, others?: object): string =>
  events('event', ['request', 'response'], second, others);
const native = (second: object): string => events('type', ['invoke', 'ok'], second);
const edn = (extra: string): string =>
  ['invoke :f :write', 'ok :f :write', 'invoke :f :read', 'ok :f :read']
    .map((its, i) => `{:type :${its} :value 3 :process 0 :index ${i} :time ${i} ${extra}}\n`)
    .join('');
const transactions = (writer: object, reader: object, read: number | null = null): string =>
  jsonl(
    { type: 'ok', value: [['w', 'k', 8]], ...writer },
    { type: 'ok', value: [['r', 'k', read]], ...reader },
  );
const dirtyRead = (result: string): string =>
  intervals({ result, value: [['w', 'k', 8]] }, { result: 'committed', value: [['r', 'k', 8]] });
const flaggedDirtyRead = (flags: object): string =>
  intervals({ ...flags, value: [['w', 'k', 8]] }, { value: [['r', 'k', 8]] });

/** Sequential operations as EDN events, each with the members of its completion. */
const ednCalls = (...operations: (readonly [request: string, response: string])[]): string =>
  operations
    .map(
      ([request, response]) =>
        `{:type :invoke :process 0 ${request}}\n{:type :ok :process 0 ${request} ${response}}\n`,
    )
    .join('');
const ednRead = (response: string): string =>
  ednCalls([':f :write :value 4', ''], [':f :read :value nil', response]);
/** Operations as JSON events, which follow more writes than the reader samples. */
const afterSample = (...operations: object[]): string =>
  jsonl(
    ...[...Array.from({ length: 500 }, () => ({ f: 'put', value: 4 })), ...operations].flatMap(
      (its) => ['invoke', 'ok'].map((type) => ({ type, process: 0, key: 'a', ...its })),
    ),
  );

const HIT = { f: 'get', value: 4, found: true };
const MISS = { f: 'get', key: 'b', value: 0 };
const LUCKY = table('op,from,to,type,lucky', 'cas,,4,ok,true', 'cas,3,5,ok,false');
const CODES = table('op,value,rc', 'write,4,0', 'write,5,14', 'read,5,0');
const SWAPS = table('op,value,result', 'put,1,', 'put,6,1', 'put,7,1', 'get,,7');
const SUMS = table('op,input,output', 'add,2,2', 'add,3,4', 'read,,5');
const STALE = table('op,value,zone', 'write,4,eu', 'write,5,eu', 'read,4,us');
const TIES = 'client,op,value,start_s,end_s\nc,write,4,1,2\nc,write,5,2,3\nc,read,4,3,4\n';
const QUIET_PASS = /^0 (?!.*note:)/s;

test.each<[claim: string, history: string, expected: RegExp, flags?: Flags]>([
  ['a response with an error is indeterminate', calls({ err: 'EOF' }), /^0 .*returned an error/s],
  ['a response with an empty error succeeds', calls({ err: '<nil>' }), /^1 /],
  [
    'a mapped error applies to a response',
    calls({ why: 'EOF' }),
    /^0 /,
    { mapping: { fields: { error: 'why' } } },
  ],
  [
    'a status beside a phase is the outcome',
    calls({ status: 'unknown' }, { status: 'ok' }),
    QUIET_PASS,
  ],
  [
    'an unknown status needs a mapping',
    calls({ outcome: 'busy' }, { outcome: 'ok' }),
    /^64 .*"busy":"info"/s,
  ],
  [
    'a flag applies beside a mapped phase',
    calls({ ok: false }),
    /^0 /,
    { mapping: { fields: { type: 'event' } } },
  ],
  ['a nested outcome is not ignored', calls({ meta: { err: 'EOF' } }), /^64 .*"error":"meta.err"/s],
  ['an aborted transaction fails', dirtyRead('ABORTED'), /^1 .*G1a/s],
  ['a serialization failure is an abort', dirtyRead('serialization_failure'), /^1 .*G1a/s],
  ['an unknown result of a transaction is refused', dirtyRead('retry'), /^64 .*field result/s],
  ['an aborted request needs a mapping', table('op,value,status', 'write,4,aborted'), /^64 /],
  [
    'the status not_found is a read of an absent key',
    table('op,value,status', 'write,4,ok', 'read,,not_found'),
    /^1 /,
  ],
  [
    'a word that only reads have is a result',
    table('op,value,result', 'write,4,', 'read,,unknown'),
    /^1 /,
  ],
  ['res is an outcome', table('op,value,res', 'write,4,failed', 'read,4,ok'), /^1 /],
  [
    'one unknown word does not turn outcomes into results',
    table('op,value,result', 'write,4,busy', 'read,4,ok'),
    /^64 .*busy/s,
  ],
  [
    'a failure in any column is refused',
    table('op,value,how', 'write,4,timed out', 'read,4,'),
    /^64 .*:2: .*field how/s,
  ],
  [
    'a failure in a cell without a heading is refused',
    table('op,value', 'write,4,fail', 'read,4'),
    /^64 .*column 6/s,
  ],
  [
    'unknown is an outcome beside ok',
    table('op,value,how', 'write,4,unknown', 'read,4,ok'),
    /^64 /,
  ],
  [
    'a log level is no outcome',
    table('op,value,level', 'write,4,info', 'read,4,info'),
    /^0 .*ignored fields: level/s,
  ],
  ['a return code is refused', CODES, /^64 GONG-E630.*"outcome":"rc".*"ignore":\["rc"\]/s],
  [
    'a mapping reads a return code',
    CODES,
    /^1 /,
    { mapping: { fields: { outcome: 'rc' }, types: { 0: 'ok', 14: 'fail' } } },
  ],
  ['a mapping ignores a field', CODES, QUIET_PASS, { mapping: { ignore: ['RC'] } }],
  [
    'a mapping ignores a field that Gong recognizes',
    calls({ err: 'slow' }),
    /^1 /,
    { mapping: { ignore: ['err'] } },
  ],
  [
    'a code of a failed operation only gets the note',
    table('op,value,type,rc', 'write,4,fail,14', 'read,,ok,0'),
    /^0 .*fields: rc/s,
  ],
  ["Gong's format names ignored fields", native({ trace: 'a' }), /^1 .*ignored fields: trace/s],
  ["Gong's format refuses a contradicting status", native({ status: 'timeout' }), /^64 .*:4: /s],
  ["Jepsen's fields cause no note", edn(':node "n1" :error nil :exception nil'), QUIET_PASS],
  ['EDN suggests a key field', edn(':k 2'), /^0 .*"key":"k".*ignored fields: k/s],
  ['EDN refuses a contradicting flag', edn(':aborted? true'), /^64 .*aborted\?/s],
  ['results of writes prevent a pass', SWAPS, /^64 GONG-E631.*--write-results previous/s],
  ['previous values are checked on request', SWAPS, /^1 /, { writeResults: 'previous' }],
  [
    'correct previous values pass',
    table('op,value,prev', 'put,1,', 'put,6,1', 'get,6,'),
    QUIET_PASS,
    { writeResults: 'previous' },
  ],
  [
    'a field of previous values prevents a pass',
    table('op,value,prev', 'put,1,', 'put,6,2', 'get,6,'),
    /^64 .*field prev/s,
  ],
  ['results of writes can be ignored', SWAPS, /^0 .*not checked/s, { writeResults: 'ignore' }],
  [
    'a violation stands without the results of writes',
    SWAPS.replace('get,,7', 'get,,6'),
    /^1 .*not checked/s,
  ],
  ['a constant result is accepted', SWAPS.replace('put,1,', 'put,1,1'), QUIET_PASS],
  ['an echo is accepted', table('op,input,output', 'put,4,4', 'put,5,5', 'get,,5'), QUIET_PASS],
  [
    'a failure as a result prevents a violation',
    table('op,input,output', 'put,4,timeout', 'get,,'),
    /^64 .*"timeout":"info"/s,
  ],
  [
    'a mapping reads a failure as a result',
    table('op,input,output', 'put,4,timeout', 'get,,'),
    /^0 /,
    { mapping: { types: { timeout: 'info' } } },
  ],
  ['sums prevent a pass', SUMS, /^64 .*"add":"incr"/s],
  ['sums that may be echoes get a note', SUMS.replace('3,4', '3,3'), /^0 .*"add":"incr"/s],
  [
    'a session level needs sessions',
    transactions({ user: 1 }, { user: 1 }),
    /^64 GONG-E632.*"process":"user"/s,
    { isolation: 'strong-session-serializable' },
  ],
  [
    'other levels note missing sessions',
    transactions({}, {}),
    /^0 .*no session/s,
    { isolation: 'serializable' },
  ],
  ['a violation stands without sessions', transactions({}, {}, 9), /^1 /, { isolation: 'causal' }],
  [
    'a session may change threads',
    transactions({ worker: 1, session_id: 7 }, { worker: 2, session_id: 7 }),
    /^1 /,
    { isolation: 'causal' },
  ],
  [
    'a shared pid is no session',
    transactions({ pid: 9, thread: 1 }, { pid: 9, thread: 2 }),
    /^0 .*fields: pid/s,
    { isolation: 'causal' },
  ],
  ['ties within a client get a note', TIES, /^0 .*equal timestamps.*\(2\)/s],
  ['ties in merged logs get a note', TIES, /^0 .*equal timestamps/s, { merge: true }],
  [
    'a written word is a result',
    table('op,value,reply', 'put,failed,ok', 'put,done,ok', 'get,,failed'),
    /^1 /,
  ],
  [
    'a respelled number gets a note',
    table('op,value', 'write,2.50', 'read,2.5'),
    /^0 .*2\.50 equals 2\.5/s,
  ],
  [
    'start and end keep their own units',
    'op,value,start_s,end_ms\nwrite,4,1,1500\nread,,2,2500\n',
    /^1 /,
  ],
  [
    'a flag marks an absent key',
    table('op,value,exists', 'read,0,false', 'write,0,false', 'read,0,true'),
    QUIET_PASS,
  ],
  [
    'an absent key differs from a written zero',
    table('op,value,found', 'write,0,', 'read,0,false'),
    /^1 /,
  ],
  [
    'a value that was not found is refused',
    table('op,value,found', 'write,4,', 'read,4,false'),
    /^64 .*field found/s,
  ],
  [
    'a mapping names the opposite flag',
    table('op,value,miss', 'read,0,true'),
    /^0 /,
    { mapping: { fields: { absent: 'miss' } } },
  ],
  [
    'a cas has its expected value in a field',
    table(
      'op,old_value,value,swapped',
      'write,,4,false',
      'cas,4,5,true',
      'cas,4,6,false',
      'read,,5,false',
    ),
    QUIET_PASS,
  ],
  [
    'a wrong expected value is a violation',
    table('op,value,from,to', 'write,4,,', 'cas,,3,5'),
    /^1 /,
  ],
  [
    'an omitted flag is false',
    intervals(
      { kind: 'cas', input_val: 4, cas_applied: true },
      { kind: 'cas', expected_val: 3, input_val: 5 },
      { kind: 'write', input_val: 6 },
      { kind: 'read', output_val: 6 },
    ),
    /^0 .*cas_applied counts as false/s,
  ],
  [
    'request and response objects are read',
    intervals(
      { Input: { Op: 'get', Key: 'a' }, Output: { Value: 0, Found: false } },
      { Input: { Op: 'put', Key: 'a', Value: 2 }, Output: {} },
      { Input: { Op: 'get', Key: 'a' }, Output: { Value: 2, Found: true, Term: 3 } },
    ),
    /^0 .*ignored fields: Output.Term\n/s,
  ],
  [
    'unknown functions suggest a mapping',
    table('op,value', 'Set,4', 'Remove,'),
    /^64 .*--mapping.*"Set":"put","Remove":"delete"/s,
  ],
  [
    'mixed functions suggest a mapping',
    table('op,value', 'write,4', 'get,4'),
    /^64 .*--mapping.*"write":"put"/s,
  ],
  [
    'a missing process suggests a mapping',
    jsonl({ type: 'invoke', f: 'read' }),
    /^64 .*--mapping.*"process"/s,
  ],
  [
    'Plume text may end lines with CR',
    'w(3,1,0,1)\rr(3,1,1,2)\r',
    /^0 /,
    { isolation: 'serializable' },
  ],
  ["Gong's format may end lines with CR", native({}).replaceAll('\n', '\r'), /^1 /],
  [
    'JSON output lists the fields',
    STALE,
    /"fields":\{"used":\{"client":"process".*"ignored":\["zone"\]\}/,
    { json: true },
  ],
  [
    'JSON output lists the fields of transactions',
    transactions({ zone: 1 }, {}),
    /"ignored":\["zone"\]/,
    { json: true, isolation: 'serializable' },
  ],
  [
    '--verbose shows each field',
    STALE,
    /field op is read as f.*field zone is ignored/s,
    { verbose: true },
  ],
  [
    'a missing key as an error is an observation',
    table('op,value,err', 'put,4,', 'get,,ErrNoKey'),
    /^1 /,
  ],
  [
    'a delete can report a missing key',
    table('op,value,status', 'put,4,ok', 'delete,,not_found'),
    /^1 /,
  ],
  [
    'a delete can have the only found flag',
    table('op,value,found', 'put,4,', 'delete,,false'),
    /^1 /,
  ],
  [
    'a null flag marks an absent key',
    table('op,value,is_null', 'put,4,', 'delete,,true', 'get,0,true'),
    QUIET_PASS,
  ],
  ['an abort flag makes a transaction fail', flaggedDirtyRead({ rolled_back: true }), /^1 .*G1a/s],
  [
    'an abort after a lost connection is indeterminate',
    flaggedDirtyRead({ aborted: true, error: 'EOF' }),
    /^0 /,
  ],
  [
    'an aborted connection is no aborted transaction',
    flaggedDirtyRead({ committed: false, error: 'read ECONNABORTED' }),
    /^0 /,
  ],
  [
    'an error that reports an abort makes a transaction fail',
    flaggedDirtyRead({ committed: false, error: 'transaction aborted' }),
    /^1 .*G1a/s,
  ],
  [
    'an empty outcome gets a note',
    table('op,value,ok', 'put,4,true', 'put,5,', 'get,4,true'),
    /^1 .*empty outcome/s,
  ],
  [
    'an outcome that only marks failures gets no note',
    table('op,value,status', 'put,4,', 'put,5,fail', 'get,4,'),
    QUIET_PASS,
  ],
  [
    'the state of the cluster is no outcome',
    table('op,value,node_status,scenario', 'put,4,up,timeout', 'get,4,down,timeout'),
    /^0 /,
  ],
  ['a flag of another function is no outcome', table('op,from,to,deleted', 'cas,,4,false'), /^0 /],
  [
    'a flag that repeats a mismatch is accepted',
    table('op,from,to,swapped,matched', 'cas,3,4,false,false'),
    /^0 /,
  ],
  [
    'an ignored return value is refused',
    table('op,value,retval', 'put,4,-1', 'get,4,0'),
    /^64 .*field retval/s,
  ],
  [
    'a write that returns false prevents a violation',
    table('op,input,output', 'put,4,true', 'put,5,false', 'get,,4'),
    /^64 .*type fail/s,
  ],
  [
    'a cas that returns false prevents a pass',
    '{:type :invoke :f :cas :value [nil 1] :process 0}\n{:type :ok :f :cas :value false :process 0}\n',
    /^64 .*"applied": false/s,
  ],
  ['previous values must be recorded', STALE, /^64 GONG-E634/, { writeResults: 'previous' }],
  [
    'a mapping joins positional arguments',
    table('op,a,b', 'write,4,', 'cas,4,5', 'read,5,'),
    QUIET_PASS,
    { mapping: { fields: { value: 'a', newValue: 'b' } } },
  ],
  [
    'a mapped flag may be meaningful only for a cas',
    table('op,value,old,ok', 'put,4,,false', 'cas,5,4,true', 'get,4,,false'),
    /^1 /,
    { mapping: { fields: { applied: 'ok' } } },
  ],
  [
    'an unknown member of a response suggests a mapping',
    intervals({ Input: { Op: 'get' }, Output: { Data: 1 } }),
    /^64 .*"output":"NAME"/s,
  ],
  [
    'a late read may share the status of writes',
    afterSample({ f: 'get', value: 4 }).replaceAll('"ok"', '"ok","result":"OK"'),
    /^0 /,
  ],
  ['a late found flag may be omitted', afterSample(HIT, MISS), /^0 /],
  [
    'a late swapped flag may be omitted',
    afterSample({ f: 'cas', value: [4, 5], swapped: true }, { f: 'cas', value: [4, 6] }),
    /^0 /,
  ],
  ['a flag that varies among cas operations is refused', LUCKY, /^64 GONG-E630.*lucky/s],
  ['a varying flag can be ignored', LUCKY, /^1 (?!.*lucky)/s, { mapping: { ignore: ['lucky'] } }],
  [
    'a varying flag beside a failed cas gets a note',
    `${LUCKY}c,31,35,cas,1,2,fail,true\n`,
    /^1 .*"applied":"lucky"/s,
  ],
  [
    'a varying flag beside applied is no outcome',
    table('op,from,to,swapped,warm', 'cas,,4,true,true', 'cas,4,5,true,false'),
    /^0 /,
  ],
  [
    'a missing type suggests start and end',
    jsonl({ op: 'get', t0: 1, t1: 2 }),
    /^64 .*"start":"NAME","end":"NAME"/s,
  ],
  ['a status beside a read of nil is no result', ednRead(':result :ok'), /^1 /, { nil: 'absent' }],
  [
    'a written acknowledgement is a result',
    table('op,type,value,result', 'put,ok,OK,', 'get,ok,x,OK'),
    /^0 /,
  ],
  ['an uncommitted transaction fails', flaggedDirtyRead({ committed: false }), /^1 .*G1a/s],
  [
    'an uncommitted transaction that timed out is indeterminate',
    flaggedDirtyRead({ committed: false, reason: 'timeout' }),
    /^0 /,
  ],
  [
    'an ignored session that spans processes prevents a pass',
    transactions({ process: 1, session: 7 }, { process: 2, session: 7 }),
    /^64 GONG-E632.*"process":"session"/s,
    { isolation: 'causal' },
  ],
  [
    'an ignored session within one client gets a note',
    transactions({ client: 1, session: 7 }, { client: 2, session: 8 }),
    /^0 .*"process":"session"/s,
    { isolation: 'causal' },
  ],
])('check: %s', async (_, history, expected, flags) => {
  expect(await run('check', history, flags)).toMatch(expected);
});

test.each([{ result: 'OK' }, { result: 200 }, { response: { revision: 7 } }])(
  'check: %j does not hide the value of a read',
  async (status) => {
    const history = (value: number): string =>
      intervals(
        ...[
          { op: 'get', value: null },
          { op: 'put', value: 4 },
          { op: 'get', value },
          { op: 'get', value: 4 },
        ].map((its) => ({ type: 'ok', ...its, ...status })),
      );
    expect(await run('check', history(4))).toMatch(/^0 /);
    expect(await run('check', history(3))).toMatch(/^1 .*returned 3/s);
  },
);

test.each(['-', 'n/a', 'NaN', 'NO_ERROR', { code: 0, message: '' }])(
  'check: %j is no error',
  async (err) => {
    expect(await run('check', calls({ err }))).toMatch(/^1 /);
  },
);

test.each<[subject: string, history: string, expected: RegExp]>([
  ['a returned value', table('op,value,returned', 'put,4,', 'get,,3'), /^1 .*returned 3/s],
  ['a return code', CODES, /^0 /],
  [
    'the name of an error',
    table('op,value,code', 'put,4,stored', 'put,5,UNAVAILABLE', 'get,4,OK'),
    /^0 /,
  ],
  ['the status 404', table('op,value,status', 'put,4,200', 'get,,404'), /^1 /],
  ['an unknown flag of a cas', table('op,from,to,updated', 'cas,,4,false'), /^1 /],
  ['a false ok of a cas', table('op,value,old,ok', 'put,4,,true', 'cas,5,4,false'), /^1 /],
  ['a false ok of a read', table('op,value,ok', 'put,4,true', 'get,0,false'), /^1 /],
  ['a false ok of a transaction', flaggedDirtyRead({ ok: false }), /^1 .*G1a/s],
  ['a commit flag that means unknown', flaggedDirtyRead({ commit: false }), /^0 /],
  [
    'a false commit flag beside the type ok',
    transactions({ process: 1, committed: false }, { process: 2 }, 8).replaceAll(
      /.*\n/g,
      (line) => line.replace('ok', 'invoke') + line,
    ),
    /^1 .*G1a/s,
  ],
  ['a varying flag of a cas', LUCKY, /^0 /],
  ['a found flag after reads of absent keys', afterSample(MISS, HIT), /^0 /],
  ['an unknown key field', STALE.replace('4,eu', '4,us'), /^0 /],
  [
    'a nested array',
    jsonl({ log: { hosts: [{}], steps: [{ op: 'get' }, {}] } }),
    /^64 .*type is missing/s,
  ],
  ['a result in EDN', ednRead(':result 3'), /^1 .*returned 3/s],
  ['a result of any name in EDN', ednRead(':saw 3'), /^1 .*returned 3/s],
  [
    'the result of a transaction in EDN',
    ednCalls([':value [[:w 1 1] [:r 2 nil]]', ':result [[:w 1 1] [:r 2 9]]']),
    /^1 /,
  ],
  [
    'a lock that was not granted',
    table('op,value,granted', 'acquire,,true', 'acquire,,false'),
    /^0 /,
  ],
])('check: the suggested mapping resolves %s', async (_, history, expected) => {
  const [mapping = ''] = /(?<=--mapping FILE with )\S+\}/.exec(await run('check', history)) ?? [];
  expect(await run('check', history, { mapping: JSON.parse(mapping) as Mapping })).toMatch(
    expected,
  );
});

const threshold = ['staleness(max) < 1ms'];

test.each<[claim: string, history: string, expected: RegExp, flags?: Flags]>([
  ['a time threshold needs a unit', STALE, /^64 GONG-E633.*--time-unit/s, { threshold }],
  ['--time-unit supplies the unit', STALE, /^3 /, { threshold, timeUnit: 'ms' }],
  [
    'a version threshold needs no unit',
    STALE,
    /^0 .*--time-unit/s,
    { threshold: ['versions(max) < 5'] },
  ],
  ["Jepsen's time is in nanoseconds", edn(''), /^0 (?!.*--time-unit)/s, { threshold }],
  ['ties within a client get a note', TIES, /equal timestamps/],
  ['results of writes prevent a pass', SWAPS, /^64 GONG-E631/, { threshold, timeUnit: 'ms' }],
  ['JSON output lists the fields', STALE, /"ignored":\["zone"\]/, { json: true }],
  [
    'the conclusion leaves undecided guarantees open',
    table('op,value,old', 'put,4,', 'cas,5,4', 'cas,6,4', 'get,6,'),
    /undecided.*no bound on staleness holds/s,
  ],
])('stale: %s', async (_, history, expected, flags) => {
  expect(await run('stale', history, flags)).toMatch(expected);
});

test.each<[claim: string, history: string, expected: RegExp, flags?: Flags]>([
  ['an ignored outcome is refused', CODES, /^64 GONG-E630/],
  ['ignored fields and an assumed unit are named', STALE, /^0 .*fields: zone.*--time-unit/s],
  ["ignored fields of Gong's format are named", native({ trace: 'a' }), /^0 ignored fields: trace/],
  [
    'lost results of writes are named',
    SWAPS,
    /^0 .*not checked.*results of writes are not written/s,
    { to: 'txt' },
  ],
  ['a varying flag of a cas is refused', LUCKY, /^64 GONG-E630/],
])('convert: %s', async (_, history, expected, flags) => {
  expect(await run('convert', history, flags)).toMatch(expected);
});

test('the result of a CAS on an absent key is checked, so it causes no error', async () => {
  const events = [
    { type: 'invoke', f: 'cas', value: [1, 2] },
    { type: 'ok', f: 'cas', value: { absent: true }, applied: false },
    { type: 'invoke', f: 'cas', value: [null, 3] },
    { type: 'ok', f: 'cas', value: [null, 3] },
  ];
  const lines = events.map(
    (one, index) => `${JSON.stringify({ index, time: index, process: 0, ...one })}\n`,
  );
  expect(await run('check', lines.join(''))).toMatch(/^0 /);
});
