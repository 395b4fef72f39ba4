import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../acceptance/gong.ts';
import { loadCommandParsers } from '../acceptance/surface.ts';
import { readSources } from '../syntax.ts';
import { formatCommandsPage } from './commands.ts';
import { collectMessagesByErrorCode, formatErrorsPage } from './errors.ts';

test('the command reference equals the help texts (vitest -u writes it)', async () => {
  const page = formatCommandsPage(await loadCommandParsers(ROOT));
  expect(page).toContain('--nemesis');
  await expect(page).toMatchFileSnapshot(path.join(ROOT, 'docs/reference/commands.md'));
});

test('the error reference describes every error code of the source (vitest -u writes it)', async () => {
  const errors = collectMessagesByErrorCode(readSources());
  await expect(formatErrorsPage(errors)).toMatchFileSnapshot(
    path.join(ROOT, 'docs/reference/errors.md'),
  );
  expect([...errors.keys()].filter((code) => errors.get(code)?.length === 0)).toEqual([]);
});
