import { expect, test } from 'vitest';
import type { QueryFunction } from '../sql/wire.ts';
import { runPostgresScript, splitStatements } from './script.ts';

test.each([
  `SELECT 'a;''b', "c;""d", '\\'`,
  String.raw`SELECT E'a\';b'`,
  'DO $x$ BEGIN PERFORM $$;$$; END $x$',
  'SELECT a$b$, $1 /* ; /* ; */ ; */ -- ;\r\n',
  'CREATE RULE r AS ON INSERT TO t DO (SELECT 1; SELECT 2)',
  'CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; SELECT 2; END',
])('%s is one statement', (sql) => {
  const statements = splitStatements(`-- it's first\nBEGIN;; ${sql};\n${sql}`);
  expect(statements.map((one) => one.sql)).toEqual(['BEGIN', sql, sql]);
});

test('a comment without an end does not hide the rest of a script', () => {
  expect(() => splitStatements('SELECT 1; /* SELECT 2;')).toThrow('has no end');
});

/** Returns the texts that the server receives. It rejects those that contain `broken`. */
async function send(script: string): Promise<readonly string[]> {
  const sent: string[] = [];
  const query = async (sql: string) => {
    if (sql.includes('broken')) throw new Error('syntax error');
    sent.push(sql);
  };
  await runPostgresScript(query as unknown as QueryFunction, script);
  return sent;
}

test.each(['\n', '\r\n'])('a dump runs without its restrict commands (%j)', async (newline) => {
  const dump = (restrict: string, unrestrict: string) =>
    ['-- dump', restrict, 'CREATE TABLE public.seats (n int);', unrestrict].join(newline);
  expect(await send(dump('\\restrict 7e1Kx', '\\unrestrict 7e1Kx'))).toEqual([dump('', '')]);
});

test('an error in a dump names the line of the file', async () => {
  await expect(send('\\restrict k\nBEGIN;\nbroken;\nCOMMIT;')).rejects.toThrow('line 3: syntax');
});

test.each([
  "SELECT '\n\\restrict k\n\\i x'",
  'SELECT $f$\n\\restrict k\n\\i x\n$f$',
  'SELECT 1 AS "\n\\restrict k\n"',
  "SELECT E'\\'\n\\restrict k\n'",
  '/* /* */\n\\restrict k\n*/ SELECT 1 -- \\i x',
  'SELECT * FROM stdin',
])('%j reaches the server unchanged', async (script) => {
  expect(await send(script)).toEqual([script]);
});

test.each([
  ['\\connect postgres://app:hunter22@db/shop', '\\connect is a command of psql, not SQL'],
  ['SELECT 1 \\gset', '\\gset is a command of psql, not SQL'],
  ['\\restrict k \\\\ DROP TABLE t;', '\\restrict is a command of psql, not SQL'],
  ["COPY t (a) FROM stdin;\r\nit's\r\n\\.", 'COPY … FROM stdin needs psql'],
])('%j is refused with its line', async (text, why) => {
  await expect(send(`\\restrict k\r\nSELECT 1;\r\n${text}\r\n`)).rejects.toThrow(`line 3: ${why}`);
});
