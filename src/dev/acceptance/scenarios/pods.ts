import { ensureImage } from '../../../clusters/docker/images/index.ts';
import { deployEtcd } from '../one-node-kubernetes/etcd-stateful-set.ts';
import {
  KUBECONFIG,
  startOneNodeKubernetes,
  whyKubernetesCannotRun,
} from '../one-node-kubernetes/index.ts';
import {
  ALL_FAULTS,
  requireDelayOrRefusal,
  requirePassWithFaults,
  requireSelfHealing,
  requireStaleReads,
  type RunningEtcd,
} from '../running-clusters/checks.ts';
import type { Scenario } from '../scenario.ts';

/** Enters the network of each etcd process from the node, with the programs of the tools image. */
const READ_NETWORKS = `for pid in $(pidof etcd); do
  grep -q -e --name=etcd- /proc/$pid/cmdline || continue
  nsenter -t $pid -n chroot /run/tools /bin/sh -c 'iptables-nft -S && /usr/sbin/tc qdisc | cut -d " " -f 1-6'
done`;

export const pods: Scenario = {
  name: 'pods',
  promise:
    'etcd in a StatefulSet passes every fault of --pods, its serializable reads are caught, and a ' +
    'kill -9 of Gong leaves it healthy',
  nightlyOnly: 'it downloads and starts Kubernetes',
  needs: ['docker'],
  measures: 'limits',
  async run(context) {
    const why = await whyKubernetesCannotRun();
    if (why !== undefined) return context.skipPart(why);
    await using kubernetes = await startOneNodeKubernetes(context, 2);
    const { tag } = await ensureImage(kubernetes.engine, 'tools');
    await kubernetes.importImage(tag);
    await kubernetes.run(
      `mkdir /run/tools; ctr -n k8s.io images mount docker.io/${tag} /run/tools`,
    );
    const { pods: names, waitUntilHealthy } = await deployEtcd(kubernetes);
    const etcd: RunningEtcd = {
      run: kubernetes.run,
      flags: `--pods ${names.join()} --kubeconfig ${KUBECONFIG} --namespace default --tools-image ${tag}`,
      waitUntilHealthy,
      readNetworks: () => kubernetes.run(READ_NETWORKS),
    };
    await requirePassWithFaults(etcd, ALL_FAULTS, context);
    await requireStaleReads(etcd, context);
    for (const kind of context.isShort ? ['pause'] : ALL_FAULTS)
      await requireSelfHealing(etcd, kind, context);
    if (!context.isShort) await requireDelayOrRefusal(etcd, context);
  },
};
