import { expect, test } from 'vitest';
import lock from '../../../package-lock.json' with { type: 'json' };
import pins from './pins.json' with { type: 'json' };

test('only development dependencies provide `node`, and they are the pinned runtimes', () => {
  const locked = Object.entries(lock.packages).filter(
    ([, one]) => 'bin' in one && 'node' in one.bin,
  );
  const pinned = Object.entries(pins.packages).map(([platform, { name, integrity }]) => {
    const [os, cpu] = platform.split('-');
    return [
      `node_modules/${name}`,
      { version: pins.version, integrity, os, cpu, dev: true, optional: true },
    ];
  });
  expect(locked).toMatchObject(pinned);
});
