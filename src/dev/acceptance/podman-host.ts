/** Runs Debian's Podman, and Gong beside it, in a container without a network. */
import type { DockerEngineConnection } from '../../clusters/docker/engine.ts';
import { ensureImage } from '../../clusters/docker/images/index.ts';
import type { Recipe } from '../../clusters/docker/images/recipes.ts';
import { ensureTestImage, startConfinedContainer } from './confined-container.ts';

const RECIPE: Recipe = {
  about: 'Podman with its runtime and network programs, Node',
  packages: {
    names: [
      'podman',
      'runc',
      'netavark',
      'aardvark-dns',
      'iptables',
      'mount',
      'busybox-static',
      'libstdc++6',
      'libatomic1',
    ],
    suite: 'bookworm',
  },
  files: [
    'usr/bin/{busybox,podman,conmon,mount}',
    'usr/sbin/{runc,xtables-nft-multi}',
    'usr/lib/podman/{netavark,aardvark-dns}',
    'usr/lib/*/xtables/*.so',
    '{etc,usr/share}/containers',
  ],
  hasNode: true,
  programs: {},
  official: [],
};

/** Without CAP_SYS_RESOURCE, Podman cannot raise the limits to its defaults. */
const CONTAINERS_CONF = `[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
runtime = "runc"
events_logger = "file"
[network]
network_backend = "netavark"
`;

const START_SCRIPT = `(set -e
mkdir -p /var/tmp /run/podman
for name in iptables ip6tables; do ln -s xtables-nft-multi /usr/sbin/$name; done
for image in /exchange/*.tar; do podman load --quiet --input $image; done
podman system service --time 0 >/var/tmp/podman.log 2>&1 &
until [ -S /run/podman/podman.sock ]; do sleep 0.1; done
)`;

export interface PodmanHost extends AsyncDisposable {
  /** The tag of each loaded image, by its name in `gong image build`. */
  readonly tags: ReadonlyMap<string, string>;
  /** Runs a script in the container's only shell. Gong's sources have their usual path there. */
  readonly run: (script: string) => Promise<string>;
}

/**
 * The container ends when this process does, and takes Podman's storage with it.
 *
 * @param images - the names of the images to load into Podman
 * @param programs - static programs of this machine that the container gets in its `PATH`
 */
export async function startPodmanHost(
  engine: DockerEngineConnection,
  images: readonly string[],
  programs: Readonly<Record<string, string>> = {},
): Promise<PodmanHost> {
  await using stack = new AsyncDisposableStack();
  const files = { 'etc/containers/containers.conf': CONTAINERS_CONF };
  const image = await ensureTestImage(engine, 'podman', RECIPE, files);
  const options = { name: 'podman', image, volume: '/var/lib/containers', programs };
  const { run, saveImage } = stack.use(await startConfinedContainer(engine, options));
  const tags = new Map<string, string>();
  for (const name of images) {
    const { tag } = await ensureImage(engine, name);
    await saveImage(tag);
    tags.set(name, tag);
  }
  await run(START_SCRIPT);
  // The images were built from the sources. The bundle would request other tags.
  await run('export GONG_USE_DIST=0');
  const owned = stack.move();
  return { tags, run, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}
