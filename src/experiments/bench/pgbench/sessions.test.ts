import { describe, expect, test } from 'vitest';
import type { SqlSession, SqlStatement, StatementResult } from '../../../contracts/sql-session.ts';
import { SECOND } from '../../../lib/duration.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { errorMessage } from '../../../lib/text.ts';
import type { ScriptSettings } from './compile.ts';
import { prepareScriptClients } from './sessions.ts';

type Table = Omit<StatementResult, 'matched'>;
type Options = Partial<ScriptSettings> & { readonly result?: Table; readonly worker?: string };

/** Starts a client whose server records the statements, and gives each query the same result. */
function startClient(texts: readonly string[], { result, worker = '', ...settings }: Options = {}) {
  const sent: SqlStatement[] = [];
  const sender = {
    isInTransaction: false,
    async send(statement: SqlStatement) {
      sent.push(statement);
      if (/^(?:BEGIN|END)/.test(statement.text)) this.isInTransaction = statement.text < 'E';
      return result === undefined || statement.wantsResults !== true
        ? []
        : [{ ...result, matched: 0 }];
    },
  };
  const session: SqlSession = {
    run: (_, work) =>
      work(sender).then(
        () => undefined,
        (error: unknown) => ({ code: undefined, error: errorMessage(error) }),
      ),
    async [Symbol.asyncDispose]() {},
  };
  const entries = texts.map((text) => ({ name: 'a', weight: 1, source: '', file: 'a.sql', text }));
  const client = prepareScriptClients(
    {
      type: 'script',
      entries,
      digest: '',
      usesData: false,
      seed: '1',
      protocol: 'postgres',
      queryMode: 'simple',
      variables: [],
      ...settings,
    },
    makeRandom(worker),
  )(session, 7);
  const perform = (entry = 0) => client.perform(entry, SECOND);
  return { client, sent, perform, texts: () => sent.map(({ text }) => text) };
}

async function listStatements(script: string, options?: Options): Promise<string[]> {
  const { perform, texts } = startClient([script], options);
  expect(await perform()).toMatchObject({ type: 'ok' });
  return texts();
}

describe('statements', () => {
  test.each([
    ['a;\n-- b;\n\nc\n d; e', ['a;', 'c\n d;', 'e']],
    ['\uFEFFa;\r\n\\set x 1 + \\\r\n 2\r\nb :x', ['a;', 'b 3']],
    [String.raw`a ';\', E'\';', ";\"; b`, [String.raw`a ';\', E'\';', ";\";`, 'b']],
    ['a $$;$$, $x$ $$; \\if $x$, b$c$; d', ['a $$;$$, $x$ $$; \\if $x$, b$c$;', 'd']],
    ["a /* ; /* ' */ ; */ (b; c); /* d */", ["a /* ; /* ' */ ; */ (b; c);"]],
    ['/*+ hint */ a \\; b;', ['/*+ hint */ a ; b;']],
    ['a\n\\SET x -5\nb :x::x, 3-:x, :client_id', ['a', 'b -5::x, 3- -5, 7']],
    ["\\set x 1\na ':x :y 12:30', b[1:y], b[:x:x], y:=1", ["a '1 :y 12:30', b[1:y], b[11], y:=1"]],
    ['\\set n null\n\\set b 1 < 2\n\\set d 1e20\na :n :b :d', ['a NULL true 1e+20']],
  ])('%j sends %j', async (script, statements) => {
    expect(await listStatements(script)).toEqual(statements);
  });

  test("MySQL's quotes and comments differ", async () => {
    const first = "a '\\';', `;`, 1--1 /* /* */ # it's;\n;";
    expect(await listStatements(`${first} $$; /*! b */`, { protocol: 'mysql' })).toEqual([
      first,
      '$$;',
      '/*! b */',
    ]);
  });

  test.each(['extended', 'prepared'] as const)('the mode %s sends parameters', async (mode) => {
    const { perform, sent } = startClient(
      ["\\set n null\na :v, :n::int, b[1:y], ':y' /* :v */, :v"],
      {
        queryMode: mode,
        variables: [['v', "it's"]],
      },
    );
    await perform();
    const text = "a $1, $2::int, b[1:y], ':y' /* :v */, $3";
    expect(sent).toMatchObject([{ text, mode, parameters: ["it's", null, "it's"] }]);
  });
});

test.each([
  ['1', 'a z'],
  ['2', 'b c z'],
  ['3', 'b d z'],
  ['0', 'e z'],
  ['null', 'e z'],
])('with x = %s, nested conditions select %s', async (x, selected) => {
  const script = String.raw`\if :x = 1
    a \elif :x
    b \if :x = 2
      c \else
      d \endif
    \else
    e \endif
    \if false
    \set never 1 / 0
    \endif
    z`;
  expect((await listStatements(script, { variables: [['x', x]] })).join(' ')).toBe(selected);
});

describe('variables', () => {
  test('\\gset stores the columns under a prefix, for all scripts of the client', async () => {
    const result = { columns: ['id', 'name', 'none'], rows: [['007', 'Ann', null]] };
    const scripts = ['SELECT * \\gset p_', "\\set next :p_id + 1\nb :p_id :next ':p_name:p_none'"];
    const { perform, texts } = startClient(scripts, { result });
    expect(await perform(1)).toEqual({
      type: 'fail',
      error: 'the variable p_id is not set (\\set next)',
    });
    await perform(0);
    await perform(1);
    expect(texts()).toEqual(['SELECT *', "b 007 8 'Ann'"]);
  });

  test('a variable keeps its value for the next pass', async () => {
    const { perform, texts } = startClient(['\\set n :n + 1\na :n'], { variables: [['n', '0']] });
    await perform();
    await perform();
    expect(texts()).toEqual(['a 1', 'a 2']);
  });

  test("the scale is read once from pgbench's tables, unless it is defined or they are not used", async () => {
    const result = { columns: ['count'], rows: [['20']] };
    const script = 'pgbench_accounts :scale';
    const { perform, texts } = startClient([script], { result });
    await perform();
    await perform();
    expect(texts().slice(1)).toEqual(['pgbench_accounts 20', 'pgbench_accounts 20']);
    expect(await listStatements(script, { result, variables: [['scale', '3']] })).toEqual([
      'pgbench_accounts 3',
    ]);
    expect(await listStatements('orders :scale', { result })).toEqual(['orders 1']);
    expect(await listStatements('pgbench_accounts')).toEqual(['pgbench_accounts']);
  });

  test('workers draw different numbers, but share the seeds', async () => {
    const script = '\\set r random(1, 1e12)\n\\set h hash(1)\n:r; :h :random_seed :default_seed';
    const first = await listStatements(script, { worker: 'a' });
    const second = await listStatements(script, { worker: 'b' });
    expect(first[0]).not.toBe(second[0]);
    expect(first[1]).toBe(second[1]);
  });
});

test.each([
  ['a;\n\\set x 1 / 0\nb;', [], 'division by zero (\\set x)'],
  ['a \\gset\nb;', [], '\\gset got no row (a)'],
  ['a \\gset\nb;', [['1'], ['2']], '\\gset got several rows (a)'],
  ['BEGIN;', [], 'the script ends in an open transaction'],
])('%j fails at its first error', async (script, rows, error) => {
  const { perform, sent } = startClient([script], { result: { columns: ['x'], rows } });
  expect(await perform()).toEqual({ type: 'fail', error });
  expect(sent).toHaveLength(1);
});

test('a pass without a statement lets the event loop run', async () => {
  let hasRun = false;
  setImmediate(() => (hasRun = true));
  await listStatements('\\set x 1');
  expect(hasRun).toBe(true);
});

test('\\sleep holds back the next statement, and ends when the client is closed', async () => {
  const { client, perform, texts } = startClient(['\\sleep 500us\na;\n\\sleep :long s\nb;'], {
    variables: [['long', '9000000000']],
  });
  const pass = perform();
  expect(texts()).toEqual([]);
  await expect.poll(texts, { timeout: 60_000 }).toEqual(['a;']);
  await client[Symbol.asyncDispose]();
  expect(await pass).toMatchObject({ type: 'fail' });
  expect(texts()).toEqual(['a;']);
});

test.each<[string, string, Options?]>([
  ...['shell', 'setshell', 'aset', 'startpipeline', 'endpipeline', 'connect'].map(
    (name): [string, string] => [`a 'b\n';\n\\${name} secret`, `3: \\${name} is not supported`],
  ),
  ['-- only a comment', '1: the script is empty'],
  ["a;\nb 'c;", "2: ' has no end"],
  ['a $x$ b', '1: $x$ has no end'],
  ['\n/* /* */', '2: /* has no end'],
  ['\\set x 1 + \\\n 2\n\\set y now()', '3: unknown function now'],
  ['\\set x random(1)', '1: the number of arguments of random must be 2'],
  ['\\set x 1;', '1: unexpected ; in the expression'],
  ['\\set x 1 < 2 < 3', '1: unexpected < in the expression'],
  ['\\set x abs(1,)', '1: unexpected ) in the expression'],
  ['\\set x (1', '1: the expression is incomplete'],
  ['\\set x 9223372036854775808', '1: the number 9223372036854775808 is out of range'],
  [`\\set x ${'('.repeat(9999)}`, '1: the expression has more than 2000 tokens'],
  ['\\set x', '1: \\set has invalid arguments'],
  ['\\set x :y', '1: the variable y is never set'],
  ['a \\gset p_\nb :y', '2: the variable y is never set'],
  ['\\set x 1\n\\gset', '2: \\gset follows no statement'],
  ['a \\gset b c', '1: \\gset has invalid arguments'],
  ['\\sleep 1.5 ms', '1: \\sleep has invalid arguments'],
  ['\\sleep 10', '1: \\sleep exceeds the time limit of a transaction, 10 s'],
  ['a;\n\\if 1\nb;', '2: \\if has no \\endif'],
  ['\\endif', '1: \\endif has no \\if'],
  ['\\if 1\n\\else\n\\elif 2\n\\endif', '3: \\elif follows \\else'],
  ['COPY t FROM stdin;', '1: COPY FROM STDIN is not supported'],
  ["a = :'scale'", "1: psql's :'scale' is not supported"],
  ['DELIMITER //', '1: DELIMITER is not supported', { protocol: 'mysql' }],
  ['a \\; b', '1: \\; does not work in the prepared query mode', { queryMode: 'prepared' }],
  [
    "a ':scale'",
    '1: :scale is in quotes, where the extended query mode cannot pass a parameter',
    { queryMode: 'extended' },
  ],
])('script %# is refused by name and line', (script, problem, options) => {
  expect(() => startClient([script], options)).toThrow(
    expect.objectContaining({ code: 'GONG-E890', message: `a.sql, line ${problem}` }),
  );
});
