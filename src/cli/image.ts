import { connectEngine, type DockerEngineConnection } from '../clusters/docker/engine.ts';
import type { ImageBuildMethod } from '../clusters/docker/images/build-context.ts';
import {
  ensureImage,
  findImage,
  type Image,
  parseImageName,
} from '../clusters/docker/images/index.ts';
import { type ImageName, RECIPES } from '../clusters/docker/images/recipes.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { installShutdownHandlers } from './signals.ts';
import type { JsonFlag } from './run-args.ts';
import { printJson, waitOnStderr, openLog } from './output.ts';

export interface ImageBuildFlags {
  readonly from?: ImageBuildMethod;
  readonly fresh?: boolean;
  readonly json?: boolean;
}

/** The output of `gong image build --json` and `gong image ls --json`. */
export interface ImagesJson {
  readonly schema: 1;
  readonly images: readonly {
    readonly name: string;
    readonly about: string;
    /** Null if Docker does not have the current version of the image. */
    readonly tag: string | null;
    readonly id: string | null;
    readonly sizeBytes: number | null;
    readonly isNew: boolean;
  }[];
}

/** `gong image build`: builds the named images, or all images. @throws UserError */
export async function runImageBuildCommand(
  names: readonly string[],
  flags: ImageBuildFlags,
): Promise<ExitCode> {
  const wanted = names.length === 0 ? listImageNames() : [...new Set(names.map(parseImageName))];
  const engine = await waitOnStderr('connecting to the container engine', flags, connectEngine());
  using signals = installShutdownHandlers('no more images will be built');
  using log = openLog();
  const made: Image[] = [];
  try {
    for (const name of wanted) {
      using _wait = log.showWait(`building the image ${name}`);
      const image = await ensureImage(engine, name, {
        source: flags.from,
        isForced: flags.fresh === true || flags.from !== undefined,
        signal: signals.signal,
        onProgress: (line) => log.print(`${line}\n`),
      });
      made.push(image);
      process.stderr.write(`${name}: ${image.isNew ? 'built' : 'up to date'}\n`);
    }
  } catch (error) {
    if (signals.exit === undefined) throw error;
  }
  const done = made.map(({ name }) => name);
  await printImages(engine, done, made, flags.json === true);
  return signals.exit ?? EXIT.pass;
}

export async function runImageListCommand(flags: JsonFlag): Promise<ExitCode> {
  const engine = await waitOnStderr('connecting to the container engine', flags, connectEngine());
  const found = await Promise.all(listImageNames().map((name) => findImage(engine, name)));
  const images = found.filter((image) => image !== undefined);
  await printImages(engine, listImageNames(), images, flags.json === true);
  return EXIT.pass;
}

function listImageNames(): readonly ImageName[] {
  return Object.keys(RECIPES).map(parseImageName);
}

async function printImages(
  engine: DockerEngineConnection,
  names: readonly ImageName[],
  images: readonly Image[],
  isJson: boolean,
): Promise<void> {
  const sizes = new Map<string, number>();
  for (const { id } of images) sizes.set(id, (await engine.docker.getImage(id).inspect()).Size);
  const rows = names.map((name): ImagesJson['images'][number] => {
    const image = images.find((one) => one.name === name);
    const { tag = null, id = null, isNew = false } = image ?? {};
    const sizeBytes = sizes.get(id ?? '') ?? null;
    return { name, about: RECIPES[name].about, tag, id, sizeBytes, isNew };
  });
  const json: ImagesJson = { schema: 1, images: rows };
  if (isJson) printJson(json);
  else process.stdout.write(formatImages(json));
}

export function formatImages({ images }: ImagesJson): string {
  const rows = images.map(({ name, about, tag, id, sizeBytes }) => [
    name,
    tag ?? 'not built',
    id === null ? '' : id.replace(/^sha256:/, '').slice(0, 12),
    sizeBytes === null ? '' : `${(sizeBytes / 2 ** 20).toFixed(0)} MiB`,
    about,
  ]);
  const table = formatTable([['IMAGE', 'TAG', 'ID', 'SIZE', 'CONTENTS'], ...rows]);
  const hint =
    'Container runs build missing images on demand. To build them in advance, run gong image build.';
  return [...table, ...(images.some(({ id }) => id === null) ? ['', hint] : []), ''].join('\n');
}
