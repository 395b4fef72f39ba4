import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { get } from 'node:http';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { startProcess } from './server-process.ts';

const PROGRAM = fileURLToPath(new URL('./bare-server.ts', import.meta.url));
const START_LIMIT_MS = 20_000;

/** What the bare server says: by method and path (`POST /txn`), or else by method (`GET`). */
export type Answers = Readonly<Record<string, string>>;

/** A server in a process of its own that only speaks HTTP: what machine and load generator allow at most. */
export interface Ceiling extends AsyncDisposable {
  readonly url: string;
  readonly pid: number;
}

/** @throws Error when it does not answer in time */
export async function startCeiling(options: {
  /** Gets its log. Created when absent. */
  readonly directory: string;
  readonly port: number;
  /** Those of the store that it is compared with. */
  readonly answers: Answers;
}): Promise<Ceiling> {
  const { directory, port, answers } = options;
  mkdirSync(directory, { recursive: true });
  const server = await startProcess(
    process.execPath,
    [PROGRAM, '--port', String(port)],
    path.join(directory, 'bare.log'),
  );
  const url = `http://127.0.0.1:${port}`;
  try {
    server.tell(`${JSON.stringify(answers)}\n`);
    await answering(url);
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
  return { url, pid: server.pid, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

async function answering(url: string): Promise<void> {
  const deadline = performance.now() + START_LIMIT_MS;
  for (;;) {
    try {
      // Not `fetch`, which refuses some ports that `--base-port` may name.
      const request = get(url, { agent: false }, (response) => response.resume());
      await once(request, 'response');
      return;
    } catch (cause) {
      if (performance.now() > deadline)
        throw new Error('the bare server does not answer', { cause });
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
