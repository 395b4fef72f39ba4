import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';

/** Serves registers once its bootstrap has named its setting. With an upstream URL, it only forwards. */
const PROGRAM = `
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
const [port, upstream, word] = process.argv.slice(2), data = new Map();
let isFormed = false;
createServer(async (request, response) => {
  try {
    const body = await text(request);
    if (upstream) return response.end(await (await fetch(upstream, { method: 'POST', body })).text());
    const { f, key, value } = JSON.parse(body);
    isFormed ||= f === word;
    if (!isFormed) return response.destroy();
    if (f === 'write') data.set(key, value);
    response.end(JSON.stringify({ type: 'ok', value: data.get(key) ?? null }));
  } catch { response.destroy(); }
}).listen(Number(port), '127.0.0.1');`;

const STORE = `
const post = async (url, call) => (await fetch(url, { method: 'POST', body: JSON.stringify(call) })).json();
export const common = {
  nodes: 1, functions: ['read', 'write'], promises: () => ({ consistency: 'linearizable' }),
  probe: (url) => post(url, {}).then(() => ({})),
  connect: (url) => ({ invoke: (call) => post(url, call) }),
};
export const target = {
  ...common,
  resolveSettings: ({ word }) => ({ word: word.toUpperCase() }),
  launch: ({ clientPort, settings }) => ({ command: process.execPath, args: ['./program.mjs', String(clientPort), '', settings.word] }),
  bootstrap: async ([{ url }]) => void (await post(url, { f: 'FORM' })),
};`;

const SERVICE = `
import { common } from './store.mjs';
export const target = {
  ...common,
  uses: { store: { target: './store.mjs' } },
  launch: ({ clientPort, uses }) => ({ command: process.execPath, args: ['./program.mjs', String(clientPort), uses.store.url] }),
};`;

test('Gong configures, starts, forms and cuts off the server of a target file', () => {
  using project = new ScratchProject();
  project.write('program.mjs', PROGRAM);
  project.write('store.mjs', STORE);
  project.write('service.mjs', SERVICE);
  const { status, stdout, stderr } = project.runGong(
    ...'run --target ./service.mjs --set store.word=form --nemesis partition:from=store'.split(' '),
    ...'--nemesis-interval 2s --duration 5s --rate 100/s --no-html --seed 1'.split(' '),
  );
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/^faults +1 × partition/m);
}, 120_000);
