/**
 * The fields of what `--json` prints. Of a released commit they are kept in its folder of testdata/released, in
 * documents.json, made with a checkout as surface.ts tells:
 *
 *   node_modules/.bin/node src/acceptance/documents.ts /tmp/old src/acceptance/testdata/released/COMMIT
 */
import { execFile } from 'node:child_process';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

/** By command line, where DIR is the folder of the release: `verdict.keys.total` and its type. */
export type Documents = Readonly<Record<string, Readonly<Record<string, string>>>>;

const COMMANDS = [
  'report DIR/results/run/* --json',
  'check DIR/results/run/* --json',
  'ls --results-dir DIR/results --json',
  'run --dry-run --nemesis partition --seed 7 --json',
  'nemeses --json',
  'workloads --json',
  'explain-format --json',
  'sim --seed 7 --sim-time 2s --nodes 3 --json',
];

/** Names that come from what was decided or found, and are no fields. */
const BY_NAME = /(^|\.)(engines|config|settings)\./;

/** Elements of a model's example values are any JSON. A new model may add a type there, but none may go. */
const IN_EXAMPLE = /^models\[\]\.words\[\]\.(input|output)\[\]$/;

/** Every field with the types that it has; elements of an array are one field, `failures[].key`. */
export function fieldsOf(document: unknown): Readonly<Record<string, string>> {
  const types = new Map<string, Set<string>>();
  const look = (value: unknown, place: string): void => {
    const type = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
    if (place !== '' && !BY_NAME.test(place)) {
      types.set(place, (types.get(place) ?? new Set()).add(type));
    }
    if (Array.isArray(value)) for (const one of value) look(one, `${place}[]`);
    else if (typeof value === 'object' && value !== null) {
      for (const [name, one] of Object.entries(value)) look(one, place ? `${place}.${name}` : name);
    }
  };
  look(document, '');
  return Object.fromEntries(
    Array.from(types, ([place, found]) => [place, [...found].toSorted().join(' or ')]),
  );
}

/**
 * What the Gong of a checkout prints, of the results of a release.
 *
 * @param released - the folder of the release
 */
export async function documentsOf(
  root: string,
  released: string,
  env: NodeJS.ProcessEnv = process.env,
): Promise<Documents> {
  // Reports are written into the run directory.
  const place = await mkdtemp(path.join(tmpdir(), 'gong-documents-'));
  const door = path.join(root, 'src/cli/gong.mjs');
  try {
    await cp(released, place, { recursive: true });
    const documents: Record<string, Readonly<Record<string, string>>> = {};
    for (const line of COMMANDS) {
      // For the `*`, which stands for the only run.
      const script = `exec "$0" "$1" ${line.replaceAll('DIR', '.')}`;
      const said = await new Promise<string>((resolve, reject) => {
        const options = { cwd: place, env, maxBuffer: 2 ** 28 };
        const args = ['-c', script, process.execPath, door];
        // A violation that was stored is no failure here.
        execFile('sh', args, options, (_error, stdout, stderr) => {
          if (stdout === '') reject(new Error(`${line}: ${stderr}`));
          else resolve(stdout);
        });
      });
      documents[line] = fieldsOf(JSON.parse(said));
    }
    return documents;
  } finally {
    await rm(place, { recursive: true, force: true });
  }
}

/** Fields that are gone, or have a type that they had not; new ones are nobody's loss. */
export function brokenFields(before: Documents, now: Documents): readonly string[] {
  return Object.entries(before).flatMap(([line, fields]) =>
    Object.entries(fields).flatMap(([field, types]) => {
      const known = types.split(' or ');
      const found = now[line]?.[field];
      if (found === undefined) return [`${line}: no ${field}`];
      const present = found.split(' or ');
      const isKept = IN_EXAMPLE.test(field)
        ? known.every((type) => present.includes(type))
        : types === 'null' || present.every((type) => known.includes(type));
      return isKept ? [] : [`${line}: ${field} was ${types}, and is ${found}`];
    }),
  );
}

if (import.meta.main) {
  const [root = '', released = ''] = process.argv.slice(2);
  const documents = await documentsOf(path.resolve(root), released);
  const text = `${JSON.stringify(documents, null, 1)}\n`;
  await writeFile(path.join(released, 'documents.json'), text);
}
