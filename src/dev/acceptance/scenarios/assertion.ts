import { copyFile, writeFile } from 'node:fs/promises';
import { gong, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { STORE_PROGRAM, STORE_TARGET_FILE } from '../external-store.ts';
import { must, type Scenario } from '../scenario.ts';

const TERMINAL_SIZE = { rows: 24, columns: 80 };
const FAILED_ASSERTION_TEXT = 'the commit index went backwards';

/** Ways in which the store fails at its 20th write. */
const STORE_FAILURE_CASES = [
  {
    name: 'a node that dies by an assertion, followed by a long dump',
    code: `try { assert.fail('${FAILED_ASSERTION_TEXT}'); } catch (error) {
      writeSync(2, error.stack + '\\n' + 'thread 7: waiting\\n'.repeat(500));
      process.exit(2);
    }`,
    members: '',
  },
  {
    name: 'a node that logs a fatal line and keeps running',
    code: `writeSync(2, 'CORRUPT: ${FAILED_ASSERTION_TEXT}\\n');`,
    members: 'fatalPatterns: [/^CORRUPT: /],',
  },
];

/** Returns a module that is preloaded into the store and runs `code` at the 20th write. */
const createFailureModule = (code: string): string => `
import assert from 'node:assert';
import { subscribe } from 'node:diagnostics_channel';
import { writeSync } from 'node:fs';
let writes = 0;
subscribe('http.server.request.start', ({ request }) => {
  if (request.method === 'PUT' && ++writes === 20) { ${code} }
});`;

const targetFile = (members: string): string => `
import { target as store } from './my-target.ts';
export const target = {
  ...store,
  ${members}
  launch: ({ clientPort }) => ({
    command: process.execPath,
    args: ['--import=./saboteur.mjs', ${JSON.stringify(STORE_PROGRAM)}, String(clientPort)],
  }),
};`;

export const assertion: Scenario = {
  name: 'assertion',
  promise:
    'a node that dies by an assertion or logs a fatal line ends the run with exit 6, and its ' +
    'message is on the first screen',
  async run({ id, log }) {
    for (const { name, code, members } of STORE_FAILURE_CASES) {
      await using project = await createTempDirectory();
      const cwd = project.path;
      await copyFile(STORE_TARGET_FILE, `${cwd}/my-target.ts`);
      await writeFile(`${cwd}/saboteur.mjs`, createFailureModule(code));
      await writeFile(`${cwd}/failing.ts`, targetFile(members));
      const args = 'run --target ./failing.ts --nodes 1 --duration 4s'.split(' ');
      const { stdout } = await gong([...args, ...LOW_RATE_FLAGS], { id, cwd, exit: 6 });
      const rows = stdout.match(new RegExp(`.{1,${TERMINAL_SIZE.columns}}`, 'g')) ?? [];
      const screen = rows.slice(0, TERMINAL_SIZE.rows).join('');
      must(
        screen.includes(FAILED_ASSERTION_TEXT),
        `the first screen lacks the node's message:\n${stdout}`,
      );
      log(`${name}: exit 6, ${stdout.split('\n')[0]}`);
    }
  },
};
