import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { removeDataDirectory } from '../../clusters/local/data-directory.ts';
import { errorMessage } from '../../lib/text.ts';

/** Keeps the data of stopped local nodes until the verdict is known. Disposal removes the data. */
export class RetainedNodeData implements Disposable {
  readonly #removal = new DisposableStack();
  #directories: ReadonlyMap<string, string> = new Map();

  /** Takes over the parent of the nodes' data directories. */
  retain(dataDir: string, nodes: readonly string[]): void {
    this.#directories = new Map(nodes.map((node) => [node, path.join(dataDir, node)]));
    // The supervisor has ended, so this shell removes the data if Gong is killed during the check.
    const guard = spawn('sh', ['-c', 'read -r _; rm -rf -- "$1"', 'sh', dataDir], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    }).on('error', () => {});
    const remove = (): void => {
      try {
        removeDataDirectory(dataDir);
        guard.kill('SIGKILL');
      } catch {
        // A failed removal must not lose the result. The shell tries again.
        guard.stdin.end();
      }
      process.off('exit', remove);
    };
    process.once('exit', remove);
    this.#removal.defer(remove);
  }

  /** Saves `<node>.tar.gz` for each node that has files. Returns a note for each omitted node. */
  async save(archiveDir: string): Promise<readonly string[]> {
    const { archiveDirectory } = await import('../../clusters/data-archive.ts');
    const notes = this.#directories.entries().map(async ([node, directory]) => {
      try {
        if (existsSync(directory))
          await archiveDirectory(directory, path.join(archiveDir, `${node}.tar.gz`));
        return [];
      } catch (error) {
        return [`note: the data of ${node} was not saved: ${errorMessage(error)}`];
      }
    });
    return (await Promise.all(notes)).flat();
  }

  [Symbol.dispose](): void {
    this.#removal.dispose();
  }
}
