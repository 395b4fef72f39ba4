/** Copies of the apt configuration of other systems. No host name in them can be resolved. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { DEFAULT_DEBIAN_MIRROR } from '../../lib/apt/debian-mirror.ts';

export interface AptLayout {
  readonly name: string;
  /** The files of `/etc/apt`, by relative path. */
  readonly files: Readonly<Record<string, string>>;
  /** The mirror that Gong must choose. */
  readonly mirror: string;
}

function stanza(uri: string, suites: string): string {
  return `Types: deb\nURIs: ${uri}\nSuites: ${suites}\nComponents: main\n\n`;
}

/** Each of these files breaks an `apt-get` that merely has other sources and lists. */
const LOCAL_CUSTOMIZATIONS = {
  'apt.conf.d/50command-not-found': 'APT::Update::Post-Invoke-Success { "exit 1"; };\n',
  'apt.conf.d/90local': 'APT::Default-Release "noble";\nAPT::Architectures { "amd64"; "vax"; };\n',
  'preferences.d/no-debian': 'Package: *\nPin: release o=Debian\nPin-Priority: -1\n',
};

/**
 * @param etc - the directory that stands for `/etc/apt`
 * @param mirror - the Debian mirror that the layouts of Debian name
 */
export function listAptLayouts(etc: string, mirror: string): readonly AptLayout[] {
  const ubuntu = 'http://ubuntu.invalid/ubuntu/';
  const security = stanza('http://debian.invalid/debian-security', 'bookworm-security');
  const cloudMirrors = path.join(etc, 'mirrors/debian.list');
  const vendors = {
    'sources.list.d/00-docker.list':
      'deb [signed-by=/etc/apt/keyrings/docker.asc] https://docker.invalid/linux/debian bookworm stable\n',
    'sources.list.d/01-yarn.list': 'deb https://yarn.invalid/debian/ stable main\n',
    'sources.list.d/02-vpn.list': 'deb https://vpn.invalid/stable/debian bookworm main\n',
  };
  return [
    {
      name: 'Ubuntu 22.04',
      files: {
        'sources.list': `deb ${ubuntu} jammy main restricted\ndeb ${ubuntu} jammy-updates main restricted\n`,
      },
      mirror: DEFAULT_DEBIAN_MIRROR,
    },
    {
      name: 'Ubuntu 24.04 with vendors, pins, hooks and a foreign architecture',
      files: {
        'sources.list': '# Ubuntu sources have moved to /etc/apt/sources.list.d/ubuntu.sources\n',
        'sources.list.d/ubuntu.sources': stanza(ubuntu, 'noble noble-updates noble-backports'),
        ...vendors,
        ...LOCAL_CUSTOMIZATIONS,
      },
      mirror: DEFAULT_DEBIAN_MIRROR,
    },
    {
      name: "GitHub's Ubuntu runner",
      files: {
        'apt-mirrors.txt': `${ubuntu}\tpriority:1\n`,
        'sources.list.d/ubuntu.sources': stanza(
          `mirror+file:${etc}/apt-mirrors.txt`,
          'noble noble-updates',
        ),
      },
      mirror: DEFAULT_DEBIAN_MIRROR,
    },
    {
      name: "Debian's cloud image",
      files: {
        'mirrors/debian.list': `${mirror}\n`,
        'sources.list.d/debian.sources':
          stanza(`mirror+file://${cloudMirrors}`, 'bookworm bookworm-updates bookworm-backports') +
          security,
      },
      mirror: `mirror+file:${cloudMirrors}`,
    },
    {
      name: "Debian with vendors' repositories first",
      files: {
        ...vendors,
        'sources.list.d/debian.sources': security + stanza(mirror, 'bookworm bookworm-updates'),
      },
      mirror,
    },
  ];
}

/** Writes files into `etc`, and returns a value for `APT_CONFIG` that makes apt use only them. */
export function writeAptLayout(etc: string, files: AptLayout['files']): string {
  for (const name of ['apt.conf.d', 'preferences.d', 'sources.list.d', 'lists'])
    mkdirSync(path.join(etc, name), { recursive: true });
  const config = `Dir::Etc "${etc}";\nDir::State::Lists "${etc}/lists";\n`;
  for (const [name, text] of Object.entries({ ...files, 'layout.conf': config })) {
    mkdirSync(path.dirname(path.join(etc, name)), { recursive: true });
    writeFileSync(path.join(etc, name), text);
  }
  return path.join(etc, 'layout.conf');
}
