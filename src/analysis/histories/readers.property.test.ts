import { expect, test } from 'vitest';
import { compareReadersOnSeeds } from './testing/compare-readers.ts';

test('the fast and general readers return the recorded operations for any serialization', async () => {
  const paths = await compareReadersOnSeeds(process.env['GONG_TEST_SEED'] ?? 'readers', 600);
  expect(Math.min(paths.objects, paths.fast, paths.declined)).toBeGreaterThan(40);
});
