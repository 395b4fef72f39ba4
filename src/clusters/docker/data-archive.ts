import { createWriteStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { DATA_DIR } from './pod.ts';
import type { Pods } from './pods.ts';

/** Copies each node's data volume to `<node>.tar`. Stop the nodes before calling this. */
export async function archiveData(pods: Pods, directory: string): Promise<void> {
  if (pods.created.length === 0) return;
  await mkdir(directory, { recursive: true });
  await Promise.all(
    pods.created.map(async ({ node, container }) => {
      const archive = await container.getArchive({ path: DATA_DIR });
      await pipeline(archive, createWriteStream(path.join(directory, `${node}.tar`)));
    }),
  );
}
