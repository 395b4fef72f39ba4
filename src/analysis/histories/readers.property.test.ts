import { expect, test } from 'vitest';
import { compareReadersOnSeeds } from './testing/compare-readers.ts';
import { IS_LONG_FORM } from '../../../checker/testing/runs.ts';

test('the fast and general readers return the recorded operations for any serialization', async () => {
  const files = IS_LONG_FORM ? 100_000 : 300;
  const paths = await compareReadersOnSeeds(process.env['GONG_TEST_SEED'] ?? 'readers', files);
  expect(Math.min(paths.objects, paths.fast, paths.declined)).toBeGreaterThan(files / 20);
});
