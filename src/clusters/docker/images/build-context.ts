import type { ImageName, Recipe } from './recipes.ts';

export interface EnsureImageOptions {
  /** Rebuilds an existing image from current base images or packages. */
  readonly isForced?: boolean;
  /** By default, official images are used if a registry responds, and otherwise Debian packages. */
  readonly source?: ImageBuildMethod | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called with a progress line before each slow step. */
  readonly onProgress?: ((line: string) => void) | undefined;
}

export interface BuildContext extends EnsureImageOptions {
  /** An empty working directory. */
  readonly scratch: string;
}

/** The resolved inputs of an image, with the tag that their hash determines. */
export interface ImageInputs {
  readonly name: ImageName;
  readonly recipe: Recipe;
  readonly tag: string;
  /** The bundled source of Gong's programs, by path in the image. */
  readonly programs: ReadonlyMap<string, string>;
}

export type ImageBuildMethod = 'official' | 'packages';
