import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import path from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { DockerEngineConnection } from '../engine.ts';
import { walkDirectory, type TarEntry, createTarStream, writeTar } from './tar.ts';

export interface Layer {
  readonly file: string;
  /** The file's `sha256:…` digest, by which an image refers to the layer. */
  readonly diffId: string;
}

/** Packs a directory reproducibly: the same content gives the same bytes. */
export async function packLayer(directory: string, file: string): Promise<Layer> {
  await writeTar(walkDirectory(directory), file);
  return hashLayer(file);
}

export async function hashLayer(file: string): Promise<Layer> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file, { highWaterMark: 2 ** 20 }), hash);
  return { file, diffId: `sha256:${hash.digest('hex')}` };
}

export interface ImageOptions {
  /** For example `gong/raft:5d41402abc4b`. */
  readonly tag: string;
  /** The base layer comes first. */
  readonly layers: readonly Layer[];
  readonly architecture: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>> | undefined;
}

const IMAGE_PATH_VARIABLE = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const IMAGE_CREATION_TIME = '1970-01-01T00:00:00Z';

/**
 * Loads an image with a creation time of 1970, so that the same layers give the same image id.
 * `docker import` and `docker build` would record the current time.
 */
export async function loadImage(
  { docker }: DockerEngineConnection,
  { tag, layers, architecture, labels, command, env = {} }: ImageOptions,
  signal?: AbortSignal,
): Promise<void> {
  const config = JSON.stringify({
    architecture,
    os: 'linux',
    created: IMAGE_CREATION_TIME,
    config: {
      Env: Object.entries({ PATH: IMAGE_PATH_VARIABLE, ...env }).map(
        ([name, value]) => `${name}=${value}`,
      ),
      Cmd: command,
      WorkingDir: '/',
      Labels: labels,
    },
    rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
    history: layers.map(() => ({ created: IMAGE_CREATION_TIME, created_by: 'gong image build' })),
  });
  const id = createHash('sha256').update(config).digest('hex');
  const files = layers.map(({ file }) => ({ name: path.basename(file), at: file }));
  const manifest = [
    { Config: `${id}.json`, RepoTags: [tag], Layers: files.map(({ name }) => name) },
  ];
  const why = await streamTarToEngine(
    [
      { name: `${id}.json`, text: config },
      { name: 'manifest.json', text: JSON.stringify(manifest) },
      ...files,
    ],
    (tar) => docker.loadImage(tar, { quiet: true, ...toAbortSignalOption(signal) }),
  );
  if (why !== undefined) throw new Error(`Docker rejected image ${tag}: ${why}`);
}

/** API 1.48 deprecates `error` in favour of `errorDetail`. */
interface ProgressMessage {
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
}

/**
 * Streams a tar archive to the engine and returns its error message, if any. The engine sends
 * status 200 before it reads the archive, so errors appear only in the response body.
 */
export async function streamTarToEngine(
  entries: Iterable<TarEntry> | AsyncIterable<TarEntry>,
  send: (tar: Readable) => Promise<NodeJS.ReadableStream>,
): Promise<string | undefined> {
  const tar = createTarStream(entries);
  try {
    const response = await text(await send(tar));
    const lines = response.split('\n').filter((line) => line.startsWith('{'));
    const errors = lines.flatMap((line) => {
      const { error, errorDetail }: ProgressMessage = JSON.parse(line);
      return errorDetail?.message ?? error ?? [];
    });
    return errors[0]?.trim();
  } finally {
    // The engine may not have read the whole archive.
    tar.destroy();
  }
}

/** Returns Dockerode's option for an abort signal. */
export function toAbortSignalOption(signal: AbortSignal | undefined): {
  readonly abortSignal?: AbortSignal;
} {
  return signal === undefined ? {} : { abortSignal: signal };
}
