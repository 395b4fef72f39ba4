/** The programs of the one-node Kubernetes. All of them are cached between runs. */
import type { Recipe } from '../../../clusters/docker/images/recipes.ts';
import { fetchProgram } from '../../../targets/install/fetch.ts';

const CONDA_PACKAGE_BY_COMMAND = {
  'kube-apiserver': 'kubernetes-server',
  'kube-controller-manager': 'kubernetes-server',
  'kube-scheduler': 'kubernetes-server',
  kubelet: 'kubernetes-node',
  kubectl: 'kubernetes-client',
};

export const NODE_RECIPE: Recipe = {
  about: 'containerd with its runtime and network plugins, etcd, Node',
  packages: {
    names: [
      'containerd',
      'runc',
      'containernetworking-plugins',
      'etcd-server',
      'mount',
      'busybox-static',
      'libstdc++6',
      'libatomic1',
    ],
    suite: 'bookworm',
  },
  files: [
    'usr/bin/{busybox,containerd,containerd-shim-runc-v2,ctr,etcd,mount,umount}',
    'usr/sbin/runc',
    'usr/lib/cni/{bridge,host-local,loopback}',
    // The kubelet links these libraries.
    'usr/lib/*/lib{resolv,pthread}.so.*',
  ],
  hasNode: true,
  programs: {},
  official: [],
};

/** Like Kubernetes' own pause program, catatonit is one process that reaps orphans. */
export const PAUSE_RECIPE: Recipe = {
  about: 'the first process of each pod',
  packages: { names: ['catatonit', 'busybox-static', 'libc6'], suite: 'bookworm' },
  files: ['usr/bin/{busybox,catatonit}'],
  hasNode: false,
  programs: {},
  command: ['catatonit', '-P'],
  official: [],
};

/** Fetches the programs of Kubernetes from conda-forge, and returns their paths by command. */
export async function fetchKubernetesPrograms(
  onProgress: (line: string) => void,
): Promise<Readonly<Record<string, string>>> {
  const files: Record<string, string> = {};
  for (const [command, name] of Object.entries(CONDA_PACKAGE_BY_COMMAND)) {
    const sources = [{ type: 'conda', package: name, isSelfContained: true }] as const;
    // kubectl has no flag --version.
    const hidesVersion = command === 'kubectl';
    const program = { target: command, version: '1.34', command, sources, hidesVersion };
    files[command] = await fetchProgram(program, { onProgress });
  }
  return files;
}
