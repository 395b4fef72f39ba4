import { createHash } from 'node:crypto';
import path from 'node:path';
import type { UserContainerLaunch } from '../../../contracts/target.ts';
import { defined } from '../../../lib/assert.ts';
import { usageError } from '../../../lib/failure-message.ts';
import { runDockerCommand } from '../cli.ts';
import type { DockerEngineConnection } from '../engine.ts';
import type { EnsureImageOptions } from './build-context.ts';
import { findImageId } from './index.ts';

/** An image as the manifest of a run records it. */
export interface UsedImage {
  readonly name: string;
  readonly tag: string;
  readonly id: string;
}

/** Returns a tag that stays the same between runs, and that replaces none of the user's tags. */
export function tagForUserBuild(origin: string): string {
  return `gong/user:${createHash('sha256').update(origin).digest('hex').slice(0, 12)}`;
}

/**
 * Pulls a missing image, or builds a Dockerfile. Every run builds, so that no run tests an outdated
 * program; the build cache makes this quick.
 *
 * @throws UserError (`usage`, GONG-E219)
 */
export async function prepareUserImage(
  engine: DockerEngineConnection,
  source: UserContainerLaunch['source'],
  { signal, onProgress }: EnsureImageOptions,
): Promise<UsedImage> {
  const isBuilt = 'dockerfile' in source;
  const name = isBuilt ? path.relative('.', source.dockerfile) : source.image;
  const tag = isBuilt ? tagForUserBuild(source.dockerfile) : source.image;
  const present = isBuilt ? undefined : await findImageId(engine, tag).catch(() => undefined);
  if (present !== undefined) return { name, tag, id: present };
  onProgress?.(`${name}: ${isBuilt ? 'building' : 'pulling'}`);
  const args = isBuilt
    ? ['build', '--force-rm', '-t', tag, '-f', source.dockerfile, path.dirname(source.dockerfile)]
    : ['pull', '--', tag];
  const { outcome, tail } = await runDockerCommand(['docker', ...args], { engine, signal });
  if (outcome === 'ok')
    return { name, tag, id: defined(await findImageId(engine, tag), `${tag} is missing`) };
  throw usageError({
    code: 'GONG-E219',
    what: `could not ${isBuilt ? 'build' : 'pull'} ${name}`,
    why: outcome === 'failed' ? `docker ${args[0]} failed:${tail}` : 'PATH has no program docker',
    fix:
      outcome === 'not-installed'
        ? 'install the Docker command-line client'
        : `correct ${isBuilt ? 'the Dockerfile' : 'container.image in the target file, or run docker login'}`,
  });
}
