import { expect, test } from 'vitest';
import { namesOneDirectory } from './data-layout.ts';
import { nameNodes } from './launch-request.ts';

test.each([
  [['/d/n1/db', '/d/n1/db', '--dir=/d/n1'], true],
  [['/d/n1', '/d/n2', '/d/n3'], false],
  [['/d/n1', 'cp -r /d/n1 /d/n2'], false],
  [['/d/n1', '/d/n1', 'in-memory'], false],
  [['/d/n1', '/d/n10', '/d/n1.away'], false],
])('commands with the arguments %j share a directory: %s', (words, expected) => {
  const specs = nameNodes(words.length).map(
    (node, i) => [node, { command: 'store', args: words.slice(i, i + 1), env: {} }] as const,
  );
  expect(namesOneDirectory('/d', new Map(specs))).toBe(expected);
});
