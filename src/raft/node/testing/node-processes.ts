import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from './ports.ts';

const NODE_ENTRY_PATH = fileURLToPath(new URL('../main.ts', import.meta.url));

export interface NodeProcess {
  readonly id: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly child: ChildProcess;
  /** Returns the combined stdout and stderr so far. */
  readonly output: () => string;
}

/** Runs production nodes as child processes, with real sockets and one directory each. */
export class NodeProcesses implements AsyncDisposable {
  readonly directory: string;
  readonly nodes: Map<string, NodeProcess> = new Map();
  readonly #ports = new Map<string, { readonly client: number; readonly peer: number }>();
  readonly #more: (id: string) => readonly string[];

  private constructor(more: (id: string) => readonly string[]) {
    this.directory = fs.mkdtempSync(path.join(os.tmpdir(), 'gong-nodes-'));
    this.#more = more;
  }

  /** Waits until each node serves clients. `more` returns extra flags for a node. */
  static async start(
    ids: readonly string[],
    more: (id: string) => readonly string[] = () => [],
  ): Promise<NodeProcesses> {
    const processes = new NodeProcesses(more);
    for (const id of ids) {
      processes.#ports.set(id, { client: await freePort(), peer: await freePort() });
    }
    try {
      await Promise.all(ids.map((id) => processes.start(id)));
      return processes;
    } catch (error) {
      await processes[Symbol.asyncDispose]();
      throw error;
    }
  }

  async start(id: string): Promise<NodeProcess> {
    const ports = [...this.#ports];
    const own = this.#ports.get(id) ?? { client: 0, peer: 0 };
    const peers = ports
      .filter(([peer]) => peer !== id)
      .map(([peer, at]) => `--peer=${peer}=127.0.0.1:${at.peer}`);
    const child = spawn(
      process.execPath,
      [
        NODE_ENTRY_PATH,
        `--id=${id}`,
        '--cluster-id=test',
        `--data-dir=${path.join(this.directory, id)}`,
        `--client-port=${own.client}`,
        `--peer-port=${own.peer}`,
        '--stop-with-stdin',
        ...peers,
        ...this.#more(id),
      ],
      { stdio: ['pipe', 'pipe', 'pipe'] },
    );
    let output = '';
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onOutput = (chunk: Buffer): void => {
      output += chunk.toString();
      if (output.includes('serves clients on')) resolve();
    };
    child.stdout.on('data', onOutput);
    child.stderr.on('data', onOutput);
    child.on('exit', (code) => reject(new Error(`${id} exited with code ${code}: ${output}`)));
    const node = { id, clientPort: own.client, peerPort: own.peer, child, output: () => output };
    // The node is registered before it is ready, so that cleanup also kills one that never starts.
    this.nodes.set(id, node);
    await promise;
    return node;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.nodes.values()) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      const ended = once(child, 'exit');
      child.kill('SIGKILL');
      await ended;
    }
    fs.rmSync(this.directory, { recursive: true, force: true });
  }
}
