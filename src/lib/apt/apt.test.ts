import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { listAptLayouts, writeAptLayout } from '../../dev/testing/apt-layouts.ts';
import { openDebianSuite } from './apt.ts';
import { DEFAULT_DEBIAN_MIRROR, findDebianMirror } from './debian-mirror.ts';

const MIRROR = 'http://mirror.invalid/pub/linux';

describe.runIf(existsSync('/usr/bin/apt-get'))('with the real apt and no network', () => {
  let etc: string;
  beforeEach(() => {
    etc = mkdtempSync(path.join(tmpdir(), 'gong-apt-'));
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(etc, { recursive: true, force: true });
  });
  const configure = (files: Readonly<Record<string, string>>): void =>
    void vi.stubEnv('APT_CONFIG', writeAptLayout(etc, files));

  test.for(listAptLayouts('', MIRROR).map(({ name }) => name))(
    'the mirror is found: %s',
    async (name) => {
      const layout = listAptLayouts(etc, MIRROR).find((one) => one.name === name);
      configure(layout?.files ?? {});
      expect(await findDebianMirror()).toBe(layout?.mirror);
    },
  );

  test('a mirror without a suite of updates is recognized by its origin', async () => {
    const architecture = execFileSync('dpkg', ['--print-architecture'], {
      encoding: 'utf8',
    }).trim();
    const lists = (prefix: string, origin: string) => ({
      [`lists/${prefix}_dists_bookworm_Release`]: `Origin: ${origin}\nLabel: ${origin}\n`,
      [`lists/${prefix}_dists_bookworm_main_binary-${architecture}_Packages`]: '',
    });
    configure({
      'sources.list': `deb http://vpn.invalid/debian bookworm main\ndeb ${MIRROR} bookworm main\n`,
      'apt.conf.d/status': 'Dir::State::status "/dev/null";\n',
      ...lists('vpn.invalid_debian', 'VPN'),
      ...lists('mirror.invalid_pub_linux', 'Debian'),
    });
    expect(await findDebianMirror()).toBe(MIRROR);
  });

  test("malformed sources lead to Debian's default mirror", async () => {
    configure({ 'sources.list': 'not a source\n' });
    expect(await findDebianMirror()).toBe(DEFAULT_DEBIAN_MIRROR);
  });

  test("an unsigned mirror is rejected although the machine's apt accepts it", async () => {
    configure({
      'sources.list': `deb [trusted=yes] file:${etc}/mirror trixie-updates main\n`,
      'apt.conf.d/insecure': `Acquire::AllowInsecureRepositories "true";
        APT::Update::Pre-Invoke { "touch ${etc}/hook"; };\n`,
      'mirror/dists/trixie/Release': 'Origin: Debian\nCodename: trixie\n',
    });
    await expect(openDebianSuite('trixie', `${etc}/scratch`, undefined)).rejects.toThrow(
      'is not signed',
    );
    expect(existsSync(`${etc}/hook`), "the machine's hooks do not run").toBe(false);
  });
});
