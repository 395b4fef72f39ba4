import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { buildNodeLaunchSpecs } from './node-commands.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const CHANGE = { first: '1', older: '1', newer: '2' };
const specsOf = (version?: string) =>
  new Map([n1, n2].map((node) => [node, { command: `store-${version}`, args: [node], env: {} }]));

test('installing a version changes the start command of that node only', () => {
  const { specs, versions } = buildNodeLaunchSpecs(specsOf, CHANGE);
  expect(versions?.selectVersion(n2, 'newer')).toEqual({ before: '1', after: '2' });
  expect(Array.from(specs.values(), ({ command }) => command)).toEqual(['store-1', 'store-2']);
  expect(versions?.selectVersion(n2, 'older')).toEqual({ before: '2', after: '1' });
});

test('a downgrade starts with the newer version', () => {
  const { specs } = buildNodeLaunchSpecs(specsOf, { ...CHANGE, first: '2' });
  expect(specs.get(n1)?.command).toBe('store-2');
});

test('a target whose launch command ignores the version is rejected', () => {
  expect(() => buildNodeLaunchSpecs(() => specsOf(), CHANGE)).toThrow(
    expect.objectContaining({ code: 'GONG-E521' }) as Error,
  );
});
