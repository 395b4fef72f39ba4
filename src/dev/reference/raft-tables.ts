import { SETTING_DEFINITIONS } from '../../raft/node/config.ts';
import { INVARIANT_DESCRIPTIONS } from '../../sim/invariants/report.ts';
import { formatMarkdownTable } from '../testing/markdown.ts';

/** Formats the reference page of the Raft node's settings and the simulator's invariants. */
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
  const blocks = [
    '# Settings and invariants of the Raft store',
    'This page is generated from the source.',
    '## Settings',
    '`--set NAME=VALUE` changes these [settings of the node](../raft/node.md#settings).',
    formatMarkdownTable([['Setting', 'Default', 'Values', 'Meaning'], ...settings]),
    '## Invariants',
    'The [simulator](../raft/simulator.md#invariants) checks these invariants. "Raft" is the extended paper by Ongaro and\n' +
      'Ousterhout (2014), and "thesis" is Ongaro\'s dissertation (2014).',
    formatMarkdownTable([['Invariant', 'What must hold', 'Source'], ...invariants]),
  ];
  return `${blocks.join('\n\n')}\n`;
}
