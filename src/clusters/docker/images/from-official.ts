import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Engine } from '../engine.ts';
import { succeeds } from './command.ts';
import { abortOption, sendTar } from './image-archive.ts';
import type { BuildContext, ImageInputs } from './index.ts';
import { walkDirectory } from './tar.ts';

/** Without a reachable registry, some DNS servers take long to fail. */
const REGISTRY_MS_MAX = 3_000;

/**
 * Builds an image from official base images.
 *
 * @param mirror - maps an image name to the name to pull
 * @returns the reason for a failure (no registry, or a build error), or undefined on success
 */
export async function buildFromOfficial(
  engine: Engine,
  { recipe, tag, programs, name }: ImageInputs,
  context: BuildContext,
  mirror: (image: string) => string = applyHubMirror,
): Promise<string | undefined> {
  const bases: string[] = [];
  const dockerfile = recipe.official
    .map((line) =>
      line.replace(/^(FROM |COPY --from=)(\S+)/, (_, instruction: string, image: string) => {
        bases.push(mirror(image));
        return `${instruction}${mirror(image)}`;
      }),
    )
    .join('\n');
  for (const base of bases) {
    const why = await checkImageAvailable(engine, base, context.signal);
    if (why !== undefined) return why;
  }
  context.onProgress?.(`${name}: building from ${bases.join(', ')}`);
  const directory = path.join(context.scratch, 'context');
  await mkdir(directory);
  await writeFile(path.join(directory, 'Dockerfile'), `${dockerfile}\nLABEL gong.image=${name}\n`);
  for (const [file, text] of programs) {
    await mkdir(path.dirname(path.join(directory, file)), { recursive: true });
    await writeFile(path.join(directory, file), text);
  }
  return sendTar(walkDirectory(directory), (tar) =>
    engine.docker.buildImage(tar, {
      t: tag,
      forcerm: true,
      // A forced build must install current packages.
      nocache: context.isForced === true,
      ...abortOption(context.signal),
    }),
  );
}

/** Applies testcontainers' Docker Hub mirror prefix to an image name, if the variable is set. */
export function applyHubMirror(image: string): string {
  const prefix = process.env['TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX'];
  const isOnHub = !/^[^/]*[.:][^/]*\//.test(image);
  return prefix === undefined || !isOnHub ? image : `${prefix.replace(/\/?$/, '/')}${image}`;
}

async function checkImageAvailable(
  { docker }: Engine,
  image: string,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const isHere = await succeeds(docker.getImage(image).inspect());
  if (isHere) return undefined;
  const limit = AbortSignal.timeout(REGISTRY_MS_MAX);
  const abortSignal = signal === undefined ? limit : AbortSignal.any([limit, signal]);
  const { promise, resolve } = Promise.withResolvers<Error | null>();
  // `getImage(…).distribution()` cannot be aborted.
  docker.modem.dial(
    { path: `/distribution/${image}/json`, method: 'GET', abortSignal, statusCodes: { 200: true } },
    resolve,
  );
  const error = await promise;
  if (limit.aborted) return `no registry responded for ${image}`;
  return error?.message.replace(/^\(HTTP code \d+\) [^-]*- /, '').trim();
}
