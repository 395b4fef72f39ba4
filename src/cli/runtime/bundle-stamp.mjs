// Decides whether the bundle of a clone was built from the present sources.
import fs from 'node:fs';
import path from 'node:path';

const SOURCE_FOLDERS = ['src', 'checker', 'nemesis', 'workloads'];
/** The bundle also contains packages and the git revision. */
const OTHER_INPUTS = ['package.json', 'package-lock.json', 'tsconfig.json', '.git/logs/HEAD'];

/** The file in which a build stores the stamp of its sources, relative to the clone. */
export const STAMP_FILE = 'dist/sources.txt';

/**
 * Lists the size and modification time of every input of the bundle.
 *
 * @param {string} root
 */
export function stampSources(root) {
  const sources = SOURCE_FOLDERS.flatMap((folder) =>
    fs
      .readdirSync(path.join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => !entry.isDirectory() && !entry.name.endsWith('.test.ts'))
      .map((entry) => `${entry.parentPath}/${entry.name}`),
  );
  const others = OTHER_INPUTS.map((name) => path.join(root, name)).filter(fs.existsSync);
  // A container that mounts the clone at another path must run the same code as the host.
  const prefixLength = path.join(root, '/').length;
  return [...sources, ...others]
    .map((file) => {
      const { size, mtimeMs } = fs.statSync(file);
      return `${file.slice(prefixLength)} ${size} ${mtimeMs}\n`;
    })
    .join('');
}

/** @param {string} root */
export function isBundleCurrent(root) {
  try {
    return fs.readFileSync(path.join(root, STAMP_FILE), 'utf8') === stampSources(root);
  } catch {
    // The sources are always correct, so they run whenever a file is missing or unreadable.
    return false;
  }
}
