config:
  orrery:cluster:
    id: 50
    release: stable
    network:
      mode: external
      nodeSubnets: [192.168.7.0/24]
      gateways: [192.168.7.1]
      vip: 192.168.7.10
      podSubnets: [10.244.0.0/16]
      serviceSubnets: [10.96.0.0/12]
    controlPlanes: { count: 1 }
    workers: { wk: { count: 1 } }
    addons:
      shop:
        chart: { repository: "http://charts.lan:8080", version: 1.2.3 }
      local:
        chart: { path: ./charts/local }
      operator:
        manifests: ["@manifests/app.yaml"]
