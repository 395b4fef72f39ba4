import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { createTempDirectory, gong } from '../../dev/acceptance/gong.ts';

/** A correct store whose data never crosses a link. */
const BYPASSING_TARGET = `
const data = new Map();
export const target = {
  functions: ['read', 'write', 'cas'],
  promises: () => ({ consistency: 'linearizable' }),
  launch: () => ({ command: 'sleep', args: ['600'] }),
  probe: async () => ({}),
  connect: () => ({
    async invoke({ f, key, value }) {
      await new Promise((resolve) => setTimeout(resolve, 5));
      const old = data.get(key) ?? null;
      if (f === 'read') return { type: 'ok', value: old };
      const [expected, next] = f === 'cas' ? value : [old, value];
      if (old === expected) data.set(key, next);
      return f === 'cas' ? { type: 'ok', applied: old === expected } : { type: 'ok' };
    },
    async close() {},
  }),
};`;

test('a run whose nodes bypass the delayed links does not pass', async () => {
  await using directory = await createTempDirectory();
  await writeFile(path.join(directory.path, 'target.mjs'), BYPASSING_TARGET);
  const args = 'run --target ./target.mjs --nodes 2 --rtt 40ms --duration 1s --no-html --json';
  const { stdout } = await gong(args.split(' '), { id: 'rtt', cwd: directory.path, exit: 64 });
  expect(JSON.parse(stdout)).toMatchObject({
    rtt: '40 ms between all nodes',
    errors: [{ code: 'GONG-E987' }],
  });
});
