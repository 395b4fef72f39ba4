import type { Json } from '../../../checker/index.ts';
import type { Setting } from '../browser/data.ts';
import type { Manifest } from '../../results/manifest.ts';
import { told } from './texts.ts';

const SETTINGS_MAX = 300;

/** The default value of each option, by its name in `manifest.json`. */
export type UsualSettings = Readonly<Record<string, Json>>;

/** Lists every option with its value. Options that differ from their defaults come first. */
export function settingsOf(
  { config }: Pick<Manifest, 'config'>,
  usual: UsualSettings,
): readonly Setting[] {
  const settings = Object.entries(flat(config)).map(([name, value]): Setting => {
    const before = flat(usual)[name];
    const isUsual = before === undefined || shown(before) === shown(value);
    const setting = { name: told(name, 80), value: shown(value) };
    return isUsual ? setting : { ...setting, usual: shown(before) };
  });
  return settings
    .toSorted((a, b) => Number(b.usual !== undefined) - Number(a.usual !== undefined))
    .slice(0, SETTINGS_MAX);
}

/** Flattens the nested workload options to `workload.NAME`. */
function flat(config: UsualSettings): UsualSettings {
  const { workload, ...rest } = config;
  if (typeof workload !== 'object' || workload === null || Array.isArray(workload)) return config;
  const own = Object.entries(workload).map(([name, value]) => [`workload.${name}`, value]);
  return { ...rest, ...(Object.fromEntries(own) as UsualSettings) };
}

function shown(value: Json): string {
  if (value === null || (Array.isArray(value) && value.length === 0)) return '–';
  return told(typeof value === 'string' ? value : JSON.stringify(value));
}
