import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { CLUSTER_KINDS } from '../plan/cluster-kinds/index.ts';

const SOURCES = path.resolve(import.meta.dirname, '..');
const NAME = `'(?:${[...CLUSTER_KINDS.keys()].join('|')})'`;
const OPTION = String.raw`(?<![\w-])(?:endpoints|compose|maelstrom)`;
const TESTS_FOR_KIND = [
  String.raw`\bisIn(?:Containers|Namespaces)\b`,
  String.raw`(?:cluster|[kK]ind\??\.name) [!=]== ${NAME}`,
  String.raw`[kK]ind\??\.flag [!=]==|[kK]ind [!=]== \w+_CLUSTER_KIND`,
  String.raw`(?:[!=]== |case |\[)'(?:docker|netns)'|${NAME}\]\.includes\([\w.]*cluster`,
  String.raw`${OPTION}(?:\)? [!=]== undefined|\s+(?:&&|\?\?? ))|if \(!?[\w.]*${OPTION}\)`,
].map((source) => new RegExp(source));

const EXEMPT = [
  /^dev\/|\.test\.ts$|\/(?:testing|testdata)\//,
  // The kinds themselves, and the parsers of their options.
  /^clusters\/|\/cluster-kinds\/|^plan\/flags\/(?:compose-flags|endpoints-flag|remote-flags)\.ts$/,
  // These files write the options into a new project.
  /^experiments\/init\/(?:setup|suite)\.ts$/,
  // The contract passes the URLs of a running cluster to a target.
  /^targets\//,
  // The names in stored runs are part of the format.
  /^results\/manifest\.ts$/,
];

const findTests = (code: string): readonly string[] =>
  TESTS_FOR_KIND.flatMap((pattern) => pattern.exec(code)?.[0] ?? []);

test.each([
  'if (config.isInContainers) wait();',
  "flags.cluster !== 'local'",
  "clusterKind.name === 'endpoints'",
  'clusterKind === DOCKER_CLUSTER_KIND',
  "case 'netns':",
  'config.endpoints === undefined',
  '(start ?? compose) !== undefined',
  'run.maelstrom ? 0 : 1',
  'if (!config.endpoints) start();',
])('the guard recognizes %s', (code) => {
  expect(findTests(code)).not.toEqual([]);
});

test('code reads the members of a cluster kind, and does not test for a particular kind', () => {
  const found = globSync('**/*.ts', { cwd: SOURCES })
    .filter((file) => !EXEMPT.some((pattern) => pattern.test(file)))
    .flatMap((file) =>
      findTests(readFileSync(path.join(SOURCES, file), 'utf8')).map((code) => `${file}: ${code}`),
    );
  expect(found).toEqual([]);
});
