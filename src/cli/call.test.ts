import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { listOptionsIn } from '../lib/options/values.ts';
import { listCallFlags, toCommandLine } from './call.ts';

const render = (name: string, options: Record<string, unknown>, operands: string[] = []) =>
  toCommandLine(name, { options, operands }).join(' ');

test('options become the flags of their command', () => {
  const options = { nodes: 3, set: ['a=1', 'b=2'], html: false, audit: true, sessions: false };
  expect(render('run', options)).toBe('run --nodes 3 --set a=1 --set b=2 --no-html --audit');
  expect(render('hunt', { shrink: true, audit: false })).toBe('hunt --no-audit');
  expect(render('check', { verify: false }, ['-a'])).toBe('check --no-verify --json -- -a');
  expect(render('compare', { endpoints: ['a', 'b'] })).toBe('compare --endpoints a --endpoints b');
});

test.each([
  [{ nemisis: 'kill' }, 'unknown option nemisis'],
  [{ json: true }, 'unknown option json'],
  [{ nemesis: ['kill', 'pause'] }, 'invalid value for nemesis'],
  [{ audit: 'false' }, 'invalid value for audit'],
  [{ nodes: true }, 'invalid value for nodes'],
])('run(%j) is refused', (options, message) => {
  expect(() => render('run', options)).toThrow(message);
});

test.each([
  ['hunt', 'HuntOptions', listOptionsIn('hunt')],
  ['bench', 'BenchOptions', listOptionsIn('bench')],
  ['compare', 'CompareOptions', listOptionsIn('series')],
  ['check', 'CheckOptions', ['json']],
])('the options of %s have types', (command, type, fromTable: readonly string[]) => {
  const source = readFileSync(new URL('../library/options.ts', import.meta.url), 'utf8');
  const own = source.split(`interface ${type}`)[1]?.split('}> {}')[0] ?? '';
  const declared = own.replace('LoadOptions', /type LoadOptions[^}]*/.exec(source)?.[0] ?? '');
  const isTyped = (name: string) =>
    fromTable.includes(name) || new RegExp(`\\b${name}[:']`).test(declared);
  expect(
    listCallFlags(command)
      .map((one) => one.attributeName())
      .filter((one) => !isTyped(one)),
  ).toEqual([]);
});
