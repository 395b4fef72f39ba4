x-etcd: &etcd
  image: ${ETCD_IMAGE}
  restart: always
  command:
    - etcd
    - --data-dir=/etcd-data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-cluster=etcd1=http://${PREFIX}-1:2380,etcd2=http://etcd2:2380,etcd3=http://third:2380

services:
  etcd1:
    <<: *etcd
    container_name: ${PREFIX}-1
    ports: ['127.0.0.1:${PORT_1}:2379']
    volumes: [./data/etcd1:/etcd-data]
    environment:
      ETCD_NAME: etcd1
      ETCD_ADVERTISE_CLIENT_URLS: http://${PREFIX}-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://${PREFIX}-1:2380
  etcd2:
    <<: *etcd
    container_name: ${PREFIX}-2
    ports: ['127.0.0.1:${PORT_2}:2379']
    volumes: [./data/etcd2:/etcd-data]
    environment:
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
  etcd3:
    <<: *etcd
    container_name: ${PREFIX}-3
    depends_on: [etcd1]
    networks: { default: { aliases: [third] } }
    volumes: [./data/etcd3:/etcd-data]
    environment:
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: http://third:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://third:2380
