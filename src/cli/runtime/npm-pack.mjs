import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { PACKAGE_ROOT } from './cache.mjs';

/** With its defaults, npm waits minutes for an unreachable registry. The environment overrides these. */
const NPM_DEFAULTS = { npm_config_fetch_retries: '0', npm_config_fetch_timeout: '15000' };

/** npm reports these codes if it cannot write its own cache, as with a read-only home directory. */
const CACHE_ERROR_CODES = ['EACCES', 'ENOENT', 'ENOTDIR', 'EPERM', 'EROFS'];

/**
 * Downloads the tarball of a package with the user's npm, whose registry, credentials, proxy and
 * cache therefore apply. Returns the path of the tarball.
 *
 * @param {{ name: string, version: string, directory: string, signal: AbortSignal }} request
 */
export async function downloadPackage({ name, version, directory, signal }) {
  const args = ['pack', `${name}@${version}`, `--pack-destination=${directory}`];
  let failure = await runNpm(args, signal);
  if (CACHE_ERROR_CODES.includes(failure?.code ?? '')) {
    failure = await runNpm([...args, `--cache=${path.join(directory, 'npm')}`], signal);
  }
  if (failure !== undefined) throw new Error(`npm could not download ${name}: ${failure.summary}`);
  return path.join(directory, `${name}-${version}.tgz`);
}

/**
 * @param {readonly string[]} args
 * @param {AbortSignal} signal
 * @returns {Promise<{ code?: string, summary: string } | undefined>} the failure, if any
 */
function runNpm(args, signal) {
  // Without --force, npm refuses to run in a project whose devEngines name another package manager.
  const flags = ['--json', '--force', '--no-dry-run', '--no-update-notifier', '--loglevel=error'];
  const env = { ...NPM_DEFAULTS, ...process.env };
  return new Promise((resolve) => {
    const options = { cwd: findProject(), env, signal, maxBuffer: Infinity };
    execFile(
      'npm',
      [...args, ...flags],
      { ...options, killSignal: 'SIGKILL' },
      (error, stdout, stderr) => {
        if (error === null) return resolve(undefined);
        if (error.code === 'ENOENT') return resolve({ summary: 'npm is not in PATH' });
        try {
          const { code, summary } = JSON.parse(stdout).error;
          resolve({ code, summary });
        } catch {
          resolve({ summary: stderr.trim() || `it ended with ${error.signal ?? error.code}` });
        }
      },
    );
  });
}

/** Returns the directory whose .npmrc applies. An install script starts in Gong's own directory. */
function findProject() {
  const [owner = ''] = PACKAGE_ROOT.split('/node_modules/');
  if (fs.existsSync(`${owner}/.npmrc`)) return `${owner}/`;
  const started = process.env['INIT_CWD'] ?? '';
  return fs.existsSync(started) ? started : undefined;
}
