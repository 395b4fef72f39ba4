import path from 'node:path';
import { expect, test } from 'vitest';
import { DEFINITION_MEMBER_NAMES } from '../../targets/file/definition.ts';
import { ROOT } from '../acceptance/gong.ts';
import { loadCommandParsers } from '../acceptance/surface.ts';
import { readSources } from '../syntax.ts';
import { formatBlindSpotsPage } from './blind-spots.ts';
import { formatCommandsPage } from './commands.ts';
import { ENVIRONMENT_VARIABLES, findVariableNames, INTERNAL_VARIABLES } from './environment.ts';
import { ERROR_TEXTS } from './error-texts.ts';
import { describeErrors, formatErrorsPage } from './errors.ts';
import { listDocumentedFields } from './fields.ts';
import { formatRaftTablesPage } from './raft-tables.ts';
import { formatTablesPage } from './tables.ts';
import { formatTargetFilePage } from './target-file.ts';

const sources = readSources('{ts,mjs}');
const errors = describeErrors(sources, ERROR_TEXTS);

const locatePage = (name: string): string => path.join(ROOT, `docs/reference/${name}.md`);

test('the command reference is current (vitest -u writes it)', async () => {
  const page = formatCommandsPage(await loadCommandParsers(ROOT));
  await expect(page).toMatchFileSnapshot(locatePage('commands'));
});

test('the error reference is current (vitest -u writes it)', async () => {
  await expect(formatErrorsPage(errors)).toMatchFileSnapshot(locatePage('errors'));
});

test('every error code has a cause and a remedy (add them to error-texts.ts)', () => {
  expect(errors.filter(({ cause, remedy }) => !cause || !remedy)).toEqual([]);
});

test('error-texts.ts describes only codes that the product has', () => {
  const codes = new Set(errors.map(({ code }) => code));
  expect(Object.keys(ERROR_TEXTS).filter((code) => !codes.has(`GONG-${code}`))).toEqual([]);
});

test('the reference tables are current (vitest -u writes them)', async () => {
  await expect(formatTablesPage()).toMatchFileSnapshot(locatePage('tables'));
});

test('the tables of the Raft store are current (vitest -u writes them)', async () => {
  await expect(formatRaftTablesPage()).toMatchFileSnapshot(locatePage('raft-tables'));
});

test('the list of blind spots is current (vitest -u writes it)', async () => {
  await expect(formatBlindSpotsPage()).toMatchFileSnapshot(locatePage('blind-spots'));
});

test('the reference of target files is current (vitest -u writes it)', async () => {
  await expect(formatTargetFilePage()).toMatchFileSnapshot(locatePage('target-file'));
});

test('the reference of target files has every member that Gong accepts, and cites no internal type', () => {
  const page = formatTargetFilePage();
  const members = page.slice(0, page.indexOf('## BuiltInClient')).match(/(?<=^- `)\w+/gm);
  expect(new Set(members)).toEqual(new Set(DEFINITION_MEMBER_NAMES));
  expect(page).not.toMatch(/`(?:Target|Workload)[.`]/);
});

test('environment.ts describes exactly the environment variables of the product', () => {
  const used = sources.flatMap(({ text, isProduct }) => (isProduct ? findVariableNames(text) : []));
  const described = ENVIRONMENT_VARIABLES.flatMap(({ names, isIndirect }) =>
    isIndirect ? [] : names,
  );
  expect(new Set(used)).toEqual(new Set([...described, ...INTERNAL_VARIABLES]));
});

test.each([
  ["process.env['A_B'] ?? env.C", ['A_B', 'C']],
  ["const { A, B: named = '' } = process.env;", ['A', 'B']],
  ["const PASSWORD_ENV_VAR = 'A'; const CI_VARIABLES = ['B', 'C'];", ['A', 'B', 'C']],
  ["const wire = { passwordVariable: 'A' };", ['A']],
  ['spawn(program, { env: { GONG_A: a, OTHER: b } });', ['GONG_A']],
  ["const GONG_CLIENT = 'c0';", []],
])('the variables in %s are %j', (code, names) => {
  expect(findVariableNames(code)).toEqual(names);
});

test('a field is described by its TSDoc, and a field without one is an error', () => {
  const code =
    'interface A {\n/**\n * One\n * two.\n */\nreadonly a: 1;\n}\ninterface B {\n/** One. */\na: 1;\nb?: 2;\n}';
  expect(listDocumentedFields(code, 'A')).toEqual([
    { name: 'a', signature: 'a: 1', about: 'One two.' },
  ]);
  expect(() => listDocumentedFields(code, 'B')).toThrow('B.b needs a TSDoc comment');
  expect(() => listDocumentedFields(code, 'C')).toThrow('no interface C');
});

test('the fields of a type include inherited ones, and those of each part of a union', () => {
  const code = `
    function f(x: { other: 1 }) {}
    interface A { /** A. */ a: { nested: 1 } }
    export interface B extends A { /** B. */ b?(): void }
    export type C = ({ /** C. */ c: 1 } | { /** D. */ d: 2 }) & { /** E. */ e?: 3 | undefined };`;
  const list = (type: string) => listDocumentedFields(code, type).map((one) => one.signature);
  expect(list('B')).toEqual(['b?(): void', 'a: { nested: 1 }']);
  expect(list('C')).toEqual(['c: 1', 'd: 2', 'e?: 3']);
});
