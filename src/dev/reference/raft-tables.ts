import type { Defect } from '../../raft/defects/defect.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { SETTING_DEFINITIONS } from '../../raft/node/config.ts';
import { INVARIANT_DESCRIPTIONS } from '../../sim/invariants/report.ts';
import { formatMarkdownTable } from '../testing/markdown.ts';

/** Formats the reference page of the Raft node's settings and planted bugs, and the simulator's invariants. */
export function formatRaftTablesPage(): string {
  const settings = SETTING_DEFINITIONS.map(({ name, fallback, form, meaning }) => [
    `\`${name}\``,
    `\`${fallback}\``,
    form,
    meaning,
  ]);
  const invariants = Object.entries(INVARIANT_DESCRIPTIONS).map(
    ([name, { description, section }]) => [`\`${name}\``, description, section],
  );
  const bugs = Array.from(
    Map.groupBy(DEFECTS.values(), ({ clientSees }) => clientSees),
    ([symptom, group]) => [group.map(formatName).join(', '), symptom],
  );
  const blocks = [
    '# Settings, invariants and planted bugs of the Raft store',
    'This page is generated from the source.',
    '## Settings',
    '`--set NAME=VALUE` changes these [settings of the node](../raft/node.md#settings).',
    formatMarkdownTable([['Setting', 'Default', 'Values', 'Meaning'], ...settings]),
    '## Invariants',
    'The [simulator](../raft/simulator.md#invariants) checks these invariants. "Raft" is the extended paper by Ongaro and\n' +
      'Ousterhout (2014), and "thesis" is Ongaro\'s dissertation (2014).',
    formatMarkdownTable([['Invariant', 'What must hold', 'Source'], ...invariants]),
    '## Planted bugs',
    '`--defect` [plants these bugs](../raft/planted-bugs.md). Their code is in `src/raft/defects`.',
    formatMarkdownTable([['Planted bugs', 'What clients see'], ...bugs]),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/** The dagger marks a bug for which `gong run` knows the flags that expose it. */
function formatName({ name, seenWith }: Defect): string {
  return `\`${name}\`${seenWith === undefined ? '' : '†'}`;
}
