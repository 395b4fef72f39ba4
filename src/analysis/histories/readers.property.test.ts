import { expect, test } from 'vitest';
import { compareMany } from './testing/compare-readers.ts';

test('fast and general readers return the recorded operations, in any spelling', async () => {
  const paths = await compareMany(process.env['GONG_TEST_SEED'] ?? 'readers', 600);
  expect(Math.min(paths.objects, paths.fast, paths.declined)).toBeGreaterThan(40);
});
