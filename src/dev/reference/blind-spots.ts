import { BLIND_SPOTS } from '../generator/blind-spots.ts';
import { formatMarkdownTable } from '../testing/markdown.ts';

/** Formats the reference page of the exceptions to the oracle of the generated setups. */
export function formatBlindSpotsPage(): string {
  const rows = BLIND_SPOTS.map(({ bug, runs, explanation }) => [bug, runs, explanation]);
  const blocks = [
    '# Blind spots',
    'This page is generated from the source.',
    "Gong's [tests](../dev/testing.md#generated-setups) combine promises, workloads and simulated stores. A correct store must not fail, and a store with a\n" +
      'visible bug must not pass. The table lists the exceptions, in which a correct store could produce the same history.',
    formatMarkdownTable([['Bug', 'Runs that can miss it', 'Reason'], ...rows]),
  ];
  return `${blocks.join('\n\n')}\n`;
}
