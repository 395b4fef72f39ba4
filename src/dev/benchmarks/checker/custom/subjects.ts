import { readdirSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { OwnModel } from '../../../../../checker/index.ts';
import type { SimulationOptions, StoreModule } from './simulate.ts';

/** A file in `models`. It is plain JavaScript, so that loading it costs the check no compilation. */
export interface Subject extends StoreModule {
  readonly name: string;
  readonly file: string;
  readonly model: OwnModel<unknown>;
  /** The options of the histories that the row `custom: sample` draws. Without them it draws none. */
  readonly sample?: SimulationOptions;
}

export function listSubjectNames(): readonly string[] {
  const files = readdirSync(path.join(import.meta.dirname, 'models'));
  return files.map((file) => path.basename(file, '.mjs')).toSorted();
}

export async function loadSubject(name: string): Promise<Subject> {
  const file = path.join(import.meta.dirname, 'models', `${name}.mjs`);
  return { ...(await import(pathToFileURL(file).href)), name, file };
}

/** Loads a store whose histories need no custom model. */
export function loadStore(name: string): Promise<StoreModule> {
  return import(pathToFileURL(path.join(import.meta.dirname, 'stores', `${name}.mjs`)).href);
}
