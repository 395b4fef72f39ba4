/** A command line with an input whose correct result is known. */
export interface CliRegressionCase {
  readonly claim: string;
  /** The arguments of `gong`, with `FILE` for the history and `FILE2` for a second file. */
  readonly command: string;
  readonly exit: number;
  /** `expected` must match the output, and `omits` must not. */
  readonly expected?: RegExp;
  readonly omits?: RegExp;
  /** The files of the same case in the shared collection. */
  readonly shared: readonly string[];
  readonly sharedCommand?: string;
  /** The contents of `FILE` and `FILE2`, by their names. */
  readonly own: Readonly<Record<string, string>>;
}

/** Writes Jepsen events, each given as `process type f value`, as EDN. */
function buildEdnHistoryFile(...events: readonly string[]): { readonly 'history.edn': string } {
  const lines = events.map((event) => {
    const [, process, type, f, value] = /^(\S+) (\S+) (\S+) (.*)$/.exec(event) ?? [];
    return `{:process ${process}, :type :${type}, :f :${f}, :value ${value}}\n`;
  });
  return { 'history.edn': lines.join('') };
}

/**
 * Returns the events of transactions that commit one after the other. Reads are invoked with nil.
 */
function serialTxnEvents(...transactions: readonly string[]): readonly string[] {
  return transactions.flatMap((steps, i) => [
    `${i} invoke txn ${withNilReads(steps)}`,
    `${i} ok txn ${steps}`,
  ]);
}

/** Returns the events of transactions that all overlap and commit. */
function concurrentTxnEvents(...transactions: readonly string[]): readonly string[] {
  const events = serialTxnEvents(...transactions);
  return [0, 1].flatMap((half) => events.filter((_, i) => i % 2 === half));
}

function withNilReads(steps: string): string {
  return steps.replaceAll(/\[:r (\S+) (?:\[[^\]]*\]|[^\]]+)\]/g, '[:r $1 nil]');
}

function formatJsonLines(...events: readonly object[]): string {
  return events.map((event) => `${JSON.stringify(event)}\n`).join('');
}

/** Returns the invocation and the completion of a transaction as JSON events. */
function txnEventPair(fields: object, value: unknown, done: object = { value }): readonly object[] {
  return [
    { type: 'invoke', f: 'txn', value, ...fields },
    { type: 'ok', f: 'txn', value, ...fields, ...done },
  ];
}

function csvHistoryFile(...rows: readonly string[]): { readonly 'history.csv': string } {
  return { 'history.csv': `${rows.join('\n')}\n` };
}

function historyWithMappingFile(
  entries: readonly object[],
  mapping: object,
): Readonly<Record<string, string>> {
  return { 'history.jsonl': formatJsonLines(...entries), 'mapping.json': JSON.stringify(mapping) };
}

const APPEND_TXN_STEPS = [['append', 'q', 5]];
const READ_TXN_STEPS = [['r', 'q', null]];
const EMPTY_READ_COMPLETION = { value: [['r', 'q', []]] };
const WRITE_SKEW_HISTORY = buildEdnHistoryFile(
  ...concurrentTxnEvents('[[:r 8 []] [:append 9 1]]', '[[:r 9 []] [:append 8 1]]'),
);
const WRITE_SKEW_WITH_INITIAL_VALUES = buildEdnHistoryFile(
  ...concurrentTxnEvents('[[:r :a 10] [:w :b 1]]', '[[:r :b 10] [:w :a 1]]'),
);
const REGISTER_CSV_HEADER = 'process,type,f,key,value,start,end';
const PORCUPINE_FIELD_MAPPING = { process: 'ClientId', start: 'Call', end: 'Return' };

export const CLI_REGRESSION_CASES: readonly CliRegressionCase[] = [
  {
    claim: 'an operation from time 0 to time 0 counts as completed',
    command: 'check FILE',
    exit: 1,
    shared: ['recorded/first-write-at-time-zero.csv'],
    own: csvHistoryFile(
      'client,op,value,start,end',
      'a,write,1,0.0,0.0',
      'b,write,2,1.5,2',
      'c,read,1,3,4',
    ),
  },
  {
    claim: 'writes of two transactions alternate on one register',
    command: 'check FILE --isolation read-uncommitted',
    exit: 1,
    expected: /G0/,
    shared: ['recorded/writes-to-a-register-alternate.edn'],
    own: buildEdnHistoryFile(
      ...concurrentTxnEvents('[[:w 4 10] [:r 4 20] [:w 4 30]]', '[[:r 4 10] [:w 4 20]]'),
    ),
  },
  {
    claim: 'reads that are invoked with [key nil] mean independent keys',
    command: 'check FILE',
    exit: 0,
    shared: ['recorded/pairs-of-key-and-value-VALID.edn'],
    own: buildEdnHistoryFile(
      '0 invoke write [:a 1]',
      '0 ok write [:a 1]',
      '0 invoke write [:b 2]',
      '0 ok write [:b 2]',
      '1 invoke read [:a nil]',
      '1 ok read [:a 1]',
    ),
  },
  {
    claim: 'a mapped value field takes precedence over a field named input',
    command: 'check FILE --mapping FILE2',
    exit: 0,
    shared: ['recorded/value-inside-input-VALID.json', 'recorded/value-inside-input.mapping.json'],
    own: historyWithMappingFile(
      [
        { client: 1, op: 'write', n: 3, input: 'keyboard', output: 'log', start: 1, end: 2 },
        { client: 2, op: 'read', n: 3, input: 'mouse', output: 'log', start: 3, end: 4 },
      ],
      { fields: { value: 'n' } },
    ),
  },
  {
    claim: '--initial names keys inside transactions',
    command: 'check FILE --initial 1=5 --initial b=6',
    sharedCommand: 'check FILE --initial cash=70 --initial debt=30',
    exit: 0,
    omits: /no operation has/,
    shared: ['recorded/keys-with-opening-values-VALID.edn'],
    own: buildEdnHistoryFile(...serialTxnEvents('[[:r 1 5] [:w 1 7]]', '[[:r 1 7] [:r :b 6]]')),
  },
  {
    claim: 'keys are empty by default, and a note names --initial',
    command: 'check FILE --isolation snapshot-isolation',
    exit: 1,
    expected: /--initial 1?0/,
    shared: ['recorded/keys-begin-at-zero-write-skew.edn'],
    own: WRITE_SKEW_WITH_INITIAL_VALUES,
  },
  {
    claim: '--initial applies to --isolation',
    command: 'check FILE --isolation snapshot-isolation --initial 10',
    sharedCommand: 'check FILE --isolation snapshot-isolation --initial 0',
    exit: 0,
    expected: /write skew/,
    shared: ['recorded/keys-begin-at-zero-write-skew.edn'],
    own: WRITE_SKEW_WITH_INITIAL_VALUES,
  },
  {
    claim: 'steps are transactions under any function name',
    command: 'check FILE',
    exit: 0,
    shared: ['recorded/transactions-called-read-and-write-VALID.edn'],
    own: buildEdnHistoryFile(
      '0 invoke read [[:r 1 nil]]',
      '0 ok read [[:r 1 nil]]',
      '1 invoke write [[:w 2 1]]',
      '1 ok write [[:w 2 1]]',
      '0 invoke read [[:r 1 nil] [:r 2 nil]]',
      '0 ok read [[:r 1 nil] [:r 2 1]]',
    ),
  },
  {
    claim: 'the steps of a crashed transaction may be in its completion',
    command: 'check FILE',
    exit: 0,
    shared: ['recorded/steps-told-at-the-end-VALID.edn'],
    own: buildEdnHistoryFile(
      '5 invoke txn [[:r :a nil]]',
      '5 info txn [[:r :a nil] [:w :a 3]]',
      ...serialTxnEvents('[[:r :a 3]]'),
    ),
  },
  {
    claim: 'a crashed transaction may have aborted',
    command: 'check FILE --isolation read-uncommitted',
    exit: 0,
    shared: ['recorded/writer-that-may-have-aborted.edn'],
    own: buildEdnHistoryFile(
      '7 invoke txn [[:append 1 1] [:append 2 1]]',
      ...serialTxnEvents('[[:append 1 2] [:append 2 2]]', '[[:r 1 [2 1]] [:r 2 [1 2]]]'),
    ),
  },
  {
    claim: 'a level without real time needs no invocations',
    command: 'check FILE --isolation serializable',
    exit: 1,
    expected: /G1c/,
    shared: ['recorded/only-ends-of-transactions.edn'],
    own: buildEdnHistoryFile('0 ok txn [[:w :a 1] [:r :b 2]]', '1 ok txn [[:w :b 2] [:r :a 1]]'),
  },
  {
    claim: 'logs of transactions can be merged',
    command: 'check FILE FILE2 --merge',
    exit: 0,
    expected: /ISOLATION KEPT/,
    shared: ['recorded/appends-of-client-1.jsonl', 'recorded/appends-of-client-2.jsonl'],
    own: {
      'late.jsonl': formatJsonLines(
        ...txnEventPair({ process: 0, time: 8 }, APPEND_TXN_STEPS, { time: 9 }),
      ),
      'early.jsonl': formatJsonLines(
        ...txnEventPair({ process: 0, time: 1 }, READ_TXN_STEPS, {
          ...EMPTY_READ_COMPLETION,
          time: 2,
        }),
      ),
    },
  },
  {
    claim: 'a mapping names numeric function codes',
    command: 'check FILE --mapping FILE2',
    exit: 0,
    shared: [
      'recorded/functions-as-numbers-VALID.json',
      'recorded/functions-as-numbers.mapping.json',
    ],
    own: historyWithMappingFile(
      [
        { client: 1, op: -1, value: 3, start: 1, end: 2 },
        { client: 1, op: 1, value: 3, start: 3, end: 4 },
      ],
      { functions: { '1': 'read', '-1.0': 'write' } },
    ),
  },
  {
    claim: 'a response without the mapped result found its key absent',
    command: 'check FILE --mapping FILE2',
    exit: 0,
    shared: [
      'recorded/absent-value-left-out-VALID.json',
      'recorded/absent-value-left-out.mapping.json',
    ],
    own: historyWithMappingFile(
      [
        { client: 1, op: 'read', body: {}, start: 1, end: 2 },
        { client: 1, op: 'write', value: 3, start: 3, end: 4 },
        { client: 1, op: 'read', body: { n: 3 }, start: 5, end: 6 },
      ],
      { fields: { output: 'body.n' } },
    ),
  },
  {
    claim: 'an invocation may have no steps',
    command: 'check FILE',
    exit: 0,
    shared: ['recorded/begin-without-steps-VALID.edn'],
    own: buildEdnHistoryFile(
      '0 invoke txn nil',
      '0 ok txn [[:write :a 1]]',
      '0 invoke txn nil',
      '0 ok txn [[:read :a 1]]',
    ),
  },
  {
    claim: 'a CAS may be [key from to]',
    command: 'check FILE --independent',
    exit: 0,
    shared: ['recorded/cas-with-its-key-in-front-VALID.edn'],
    own: buildEdnHistoryFile(
      '0 invoke write [1 2]',
      '0 ok write [1 2]',
      '0 invoke cas [1 2 3]',
      '0 ok cas [1 2 3]',
      '0 invoke read [1 nil]',
      '0 ok read [1 3]',
    ),
  },
  ...['--model list-append', '--isolation strong-serializable', '--isolation SERIALIZABLE'].map(
    (flag): CliRegressionCase => ({
      claim: `${flag} is understood, and a numeric key is called a key`,
      command: `check FILE ${flag}`,
      exit: 1,
      expected: /key \d/,
      shared: ['recorded/keys-that-are-numbers.edn'],
      own: WRITE_SKEW_HISTORY,
    }),
  ),
  {
    claim: 'staleness can be limited in versions',
    command: 'stale FILE --threshold versions(max)<2',
    exit: 3,
    shared: ['recorded/old-by-two-versions.csv'],
    own: csvHistoryFile(
      REGISTER_CSV_HEADER,
      'a,ok,write,x,1,1,2',
      'a,ok,write,x,2,3,4',
      'a,ok,write,x,3,5,6',
      'b,ok,read,x,1,7,8',
    ),
  },
  {
    claim: 'blank lines are ignored',
    command: 'check FILE',
    exit: 0,
    shared: ['recorded/blank-lines-VALID.jsonl'],
    own: {
      'history.jsonl': ['invoke', 'ok']
        .map(
          (type, index) =>
            `\n${formatJsonLines({ index, time: index, type, process: 0, f: 'write', value: 1 })} \r\n`,
        )
        .join(''),
    },
  },
  {
    claim: "a mapping takes precedence over the detection of etcd's format",
    command: 'check FILE --mapping FILE2',
    exit: 0,
    shared: ['recorded/porcupine-fields-VALID.jsonl', 'recorded/porcupine-fields.mapping.json'],
    own: historyWithMappingFile(
      [
        { ClientId: 0, Input: { Do: 'enqueue', N: 4 }, Call: 1, Output: {}, Return: 2 },
        { ClientId: 1, Input: { Do: 'dequeue' }, Call: 3, Output: { N: 4 }, Return: 4 },
      ],
      {
        fields: { ...PORCUPINE_FIELD_MAPPING, f: 'Input.Do', value: 'Input.N', output: 'Output.N' },
      },
    ),
  },
  {
    claim: 'an extension may be in capitals',
    command: 'nightly --dry-run --config FILE',
    exit: 0,
    shared: ['recorded/gong.config.JSON'],
    own: {
      'nights.Json': JSON.stringify({ suites: { nightly: { targets: ['raft'], budget: '1h' } } }),
    },
  },
  {
    claim: 'a history without a completed operation has the verdict unknown',
    command: 'check FILE --json',
    exit: 5,
    expected: /^(?=.*"valid":"unknown")(?=.*has 2 operations)/s,
    shared: ['recorded/nothing-completed.edn'],
    own: buildEdnHistoryFile(
      '0 invoke txn [[:append 1 1]]',
      '0 fail txn [[:append 1 1]]',
      '1 invoke txn [[:append 1 2]]',
    ),
  },
  {
    claim: 'the explanation names the key whose appends have no order',
    command: 'check FILE --isolation snapshot-isolation',
    exit: 1,
    expected: /no-append-order[^]*\b(?:rope|both)\b[^]*\bT1\b/,
    shared: ['recorded/unread-appends-without-order.edn'],
    own: buildEdnHistoryFile(
      ...concurrentTxnEvents(
        '[[:r :a []] [:append :both 1] [:append :b 1]]',
        '[[:r :b []] [:append :both 2] [:append :a 1]]',
      ),
    ),
  },
  {
    claim: 'a note names --values text',
    command: 'check FILE',
    exit: 1,
    expected: /--values text/,
    shared: ['recorded/elements-come-back-as-text.edn'],
    own: buildEdnHistoryFile(...serialTxnEvents('[[:w :a "5"]]', '[[:r :a 5]]')),
  },
  {
    claim: 'events with an increasing index are read as one log',
    command: 'check FILE',
    exit: 0,
    omits: /concatenates/,
    shared: ['recorded/one-log-taken-for-two.edn'],
    own: {
      'history.jsonl': formatJsonLines(
        ...txnEventPair({ process: 0, index: 1, time: 50 }, READ_TXN_STEPS, {
          ...EMPTY_READ_COMPLETION,
          index: 2,
          time: 60,
        }),
        ...txnEventPair({ process: 1, index: 5, time: 10 }, APPEND_TXN_STEPS, {
          index: 6,
          time: 20,
        }),
      ),
    },
  },
  {
    claim: 'an alias of process names the session',
    command: 'check FILE --isolation strong-session-serializable',
    exit: 1,
    expected: /G-single-process/,
    shared: ['isolation/alias-client.jsonl'],
    own: {
      'history.jsonl': formatJsonLines(
        ...txnEventPair({ thread: 'a' }, APPEND_TXN_STEPS),
        ...txnEventPair({ thread: 'a' }, READ_TXN_STEPS, EMPTY_READ_COMPLETION),
      ),
    },
  },
  {
    claim: 'a field that is an alias of output holds the results',
    command: 'check FILE',
    exit: 0,
    shared: ['isolation/alias-output.jsonl'],
    own: {
      'history.jsonl': formatJsonLines(
        ...txnEventPair({ process: 1 }, APPEND_TXN_STEPS),
        ...txnEventPair({ process: 1 }, READ_TXN_STEPS, { result: [['r', 'q', [5]]] }),
      ),
    },
  },
  {
    claim: 'fractional timestamps are compared exactly',
    command: 'check FILE',
    exit: 0,
    shared: ['isolation/fraction-times.jsonl'],
    own: {
      'history.jsonl': formatJsonLines(
        ...txnEventPair({ process: 1, time: 7.1 }, APPEND_TXN_STEPS, { time: 7.2 }),
        ...txnEventPair({ process: 2, time: 3.125 }, READ_TXN_STEPS, {
          ...EMPTY_READ_COMPLETION,
          time: 3.375,
        }),
      ),
    },
  },
  {
    claim: 'the order of the fields of a value does not matter',
    command: 'check FILE --isolation serializable',
    exit: 0,
    shared: ['isolation/document-value.jsonl'],
    own: buildEdnHistoryFile(
      ...serialTxnEvents('[[:w :a {:x 1, :y 2}]]', '[[:r :a {:y 2 :x 1.0}]]'),
    ),
  },
  {
    claim: 'white space in a composite key does not matter',
    command: 'check FILE',
    exit: 1,
    expected: /G-single-realtime/,
    shared: ['isolation/composite-key-blanks.jsonl'],
    own: buildEdnHistoryFile(
      '0 invoke txn [[:append [:t 1] 1]]',
      '0 ok txn [[:append [:t 1] 1]]',
      '1 invoke txn [[:r [:t,  1] nil]]',
      '1 ok txn [[:r (:t 1) []]]',
    ),
  },
  {
    claim: 'a truncated line in the middle of a file is an error',
    command: 'check FILE',
    exit: 64,
    shared: ['isolation/swallowed-rest.jsonl'],
    own: {
      'history.edn': buildEdnHistoryFile(
        ...serialTxnEvents('[[:append 1 1]]'),
        '5 invoke txn [[:append 1 2] [[',
        ...serialTxnEvents('[[:r 1 []]]'),
      )['history.edn'].trimEnd(),
    },
  },
  {
    claim: 'a transaction that starts when the previous one ends is in the same session',
    command: 'check FILE --isolation strong-session-serializable',
    exit: 1,
    shared: ['isolation/session-tie.csv'],
    own: csvHistoryFile(
      'client,op,value,start,end',
      '4,txn,"[[""r"",1,null]]",9,12',
      '4,txn,"[[""w"",1,1]]",9,9',
    ),
  },
  {
    claim: 'a written 0 does not stand for an absent key',
    command: 'check FILE',
    exit: 1,
    shared: ['isolation/zero-read-skew.jsonl'],
    own: {
      'history.jsonl': formatJsonLines(
        ...txnEventPair(
          { process: 1 },
          [
            ['read', 'a', null],
            ['read', 'b', null],
          ],
          {
            value: [
              ['read', 'a', 0],
              ['read', 'b', null],
            ],
          },
        ),
        ...txnEventPair({ process: 2 }, [
          ['write', 'a', 0],
          ['write', 'b', 1],
        ]),
      ),
    },
  },
  {
    claim: 'a transaction that reads its own later write violates read committed',
    command: 'check FILE --isolation read-committed',
    exit: 1,
    shared: ['isolation/future-read.edn'],
    own: buildEdnHistoryFile(...serialTxnEvents('[[:r :a 4] [:w :a 4]]')),
  },
  {
    claim: 'two transactions overwrite each other on registers',
    command: 'check FILE --isolation read-uncommitted',
    exit: 1,
    expected: /G0/,
    shared: ['isolation/g0-registers.jsonl'],
    own: buildEdnHistoryFile(
      ...concurrentTxnEvents('[[:w 1 10] [:r 2 21] [:w 2 11]]', '[[:w 2 21] [:r 1 10] [:w 1 20]]'),
    ),
  },
  {
    claim: 'a client misses its own compare-and-set',
    command: 'stale FILE',
    exit: 0,
    expected: /read your writes: VIOLATED/,
    shared: ['isolation/stale-own-cas.jsonl'],
    own: csvHistoryFile(
      REGISTER_CSV_HEADER,
      'a,ok,write,x,5,1,6',
      'b,ok,cas,x,"[5,6]",2,7',
      'b,ok,read,x,5,7,9',
    ),
  },
  {
    claim: 'a client reads a value again after a different one',
    command: 'stale FILE --time-unit ms',
    exit: 0,
    expected: /monotonic reads: VIOLATED/,
    shared: ['isolation/stale-back-and-forth.csv'],
    own: csvHistoryFile(
      REGISTER_CSV_HEADER,
      'a,ok,write,x,7,1,9',
      'b,ok,write,x,8,1,9',
      'c,ok,read,x,8,2,3',
      'c,ok,read,x,7,3,5',
      'c,ok,read,x,8,5,7',
    ),
  },
  {
    claim: 'there is no Δ if a value came from a compare-and-set that could not succeed',
    command: 'stale FILE',
    exit: 0,
    omits: /Δ = 0|k = 1/,
    shared: ['isolation/stale-crashed-cas.jsonl'],
    own: csvHistoryFile(
      REGISTER_CSV_HEADER,
      'a,ok,write,x,1,1,2',
      'a,ok,read,x,1,2,3',
      'b,info,cas,x,"[3,4]",3,',
      'c,ok,read,x,4,5,6',
    ),
  },
  {
    claim: 'Δ may be longer than 2^53 ns',
    command: 'stale FILE',
    exit: 0,
    expected: /at most \d+ days stale/,
    shared: ['isolation/stale-half-a-year.csv'],
    own: csvHistoryFile(
      'process,f,value,start_s,end_s',
      'a,write,1,1,2',
      'a,write,2,3,4',
      'b,read,1,40000000,40000001',
    ),
  },
  {
    claim: 'the explanation does not blame the next read for a later one',
    command: 'check FILE',
    exit: 1,
    omits: /its next read/,
    shared: ['isolation/sentence-next-read.jsonl'],
    own: buildEdnHistoryFile(
      ...serialTxnEvents('[[:append :a 6] [:r :a [6]] [:r :a [6]] [:r :a []]]'),
    ),
  },
  {
    claim: 'the explanation does not say that a read lacks an element that it has',
    command: 'check FILE',
    exit: 1,
    omits: /but not what/,
    shared: ['isolation/sentence-g1b.jsonl'],
    own: buildEdnHistoryFile(
      ...serialTxnEvents('[[:append :a 5] [:append :a 6] [:append :a 7]]', '[[:r :a [7 5 6]]]'),
    ),
  },
  {
    claim: 'the explanation does not give one transaction two names',
    command: 'check FILE',
    exit: 1,
    omits: /and T2 as \[/,
    shared: ['isolation/sentence-two-names.jsonl'],
    own: buildEdnHistoryFile(
      ...serialTxnEvents('[[:append :a 5]]', '[[:append :a 6]]', '[[:r :a [6]] [:r :a [5]]]'),
    ),
  },
];
