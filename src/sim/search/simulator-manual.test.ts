import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { INVARIANT_DESCRIPTIONS } from '../invariants/report.ts';
import { replaceMarkedSection, formatMarkdownTable } from '../../dev/testing/markdown.ts';

const PAGE = join(import.meta.dirname, '../../../docs/raft/simulator.md');

test('the invariant table in docs/raft/simulator.md matches the code (vitest -u updates it)', async () => {
  const invariants = formatMarkdownTable([
    ['invariant', 'what must hold', 'source'],
    ...Object.entries(INVARIANT_DESCRIPTIONS).map(([name, { description, section }]) => [
      `\`${name}\``,
      description,
      section,
    ]),
  ]);
  const page = replaceMarkedSection(readFileSync(PAGE, 'utf8'), 'invariants', invariants);
  await expect(page).toMatchFileSnapshot(PAGE);
});
