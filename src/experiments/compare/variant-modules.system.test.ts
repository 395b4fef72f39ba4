import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const GONG = fileURLToPath(new URL('../../cli/gong.mjs', import.meta.url));

/** Logs each client's setting, and that of the first client of the same module instance. */
const TARGET = `
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import pool from './pool.cjs';
const data = new Map();
export const target = {
  functions: ['read', 'write'],
  promises: () => ({ consistency: 'linearizable' }),
  resolveSettings: (given) => ({ acks: given.acks.toUpperCase() }),
  clientSettings: ['acks'],
  probe: async () => ({}),
  connect(url, { settings }) {
    appendFileSync('clients.txt', settings.acks + '/' + (pool.acks ??= settings.acks) + ' ');
    return {
      async invoke({ f, key, value }) {
        await sleep(2);
        if (f === 'write') data.set(key, value);
        return { type: 'ok', value: data.get(key) ?? null };
      },
    };
  },
};`;

test('each simultaneous variant has its own settings and its own modules', () => {
  const cwd = mkdtempSync(path.join(tmpdir(), 'gong-variants-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(path.join(cwd, 'target.mjs'), TARGET);
  writeFileSync(path.join(cwd, 'pool.cjs'), 'module.exports = {};');
  const line =
    'sweep --target ./target.mjs --endpoints http://127.0.0.1:1 --set acks=one,all --simultaneous --repeat 1 --duration 200ms';
  const { stderr } = spawnSync(process.execPath, [GONG, ...line.split(' ')], { cwd });
  expect(String(stderr)).not.toMatch(/does not configure|GONG-E/);
  const clients = readFileSync(path.join(cwd, 'clients.txt'), 'utf8').trim().split(' ');
  expect(new Set(clients)).toEqual(new Set(['ONE/ONE', 'ALL/ALL']));
});
