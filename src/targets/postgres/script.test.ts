import { expect, test } from 'vitest';
import { splitStatements } from './script.ts';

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
