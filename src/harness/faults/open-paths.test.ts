import { expect, test } from 'vitest';
import { type Link, nodeId } from '../../contracts/names.ts';
import { computeReachability } from './open-paths.ts';

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId);
const links = (...names: string[]): Link[] =>
  names.map((name) => {
    const [from = '', to = ''] = name.split('>');
    return { from: nodeId(from), to: nodeId(to) };
  });
const both = (a: string, b: string): string[] => [`${a}>${b}`, `${b}>${a}`];

test('without a cut every node reaches every other', () => {
  const reaches = computeReachability(nodes, []);
  expect(nodes.every((from) => nodes.every((to) => reaches(from, to)))).toBe(true);
});

test('a node whose links are all cut reaches only itself', () => {
  const reaches = computeReachability(
    nodes,
    links(...nodes.slice(1).flatMap((other) => both(nodes[0] ?? '', other))),
  );
  expect(nodes.filter((to) => reaches('n1', to))).toEqual(['n1']);
  expect(nodes.filter((to) => reaches('n3', to))).toEqual(['n2', 'n3', 'n4', 'n5']);
});

test('two halves reach each other through a bridge node', () => {
  const halves = ['n1', 'n2'].flatMap((a) => ['n4', 'n5'].flatMap((b) => both(a, b)));
  expect(computeReachability(nodes, links(...halves))('n1', 'n5')).toBe(true);
  const bridge = ['n1', 'n2', 'n4', 'n5'].flatMap((node) => both('n3', node));
  expect(computeReachability(nodes, links(...halves, ...bridge))('n1', 'n5')).toBe(false);
});

test('two nodes stay connected when only one direction between them is cut', () => {
  const others = ['n3', 'n4', 'n5'].flatMap((other) => both('n1', other));
  expect(computeReachability(nodes, links(...others, 'n1>n2'))('n1', 'n5')).toBe(true);
  expect(computeReachability(nodes, links(...others, ...both('n1', 'n2')))('n1', 'n5')).toBe(false);
});
