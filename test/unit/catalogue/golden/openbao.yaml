sol:
  chart:
    repository: https://openbao.github.io/openbao-helm
    name: openbao
    version: 0.29.6
  namespace:
    name: openbao
    podSecurity: restricted
  values:
    global:
      tlsDisable: false
    injector:
      enabled: true
      replicas: 2
      resources:
        requests:
          cpu: 50m
          memory: 64Mi
        limits:
          memory: 256Mi
      podDisruptionBudget:
        maxUnavailable: 1
      priorityClassName: system-cluster-critical
      securityContext:
        pod:
          runAsNonRoot: true
          runAsUser: 100
          runAsGroup: 1000
          fsGroup: 1000
          seccompProfile:
            type: RuntimeDefault
        container:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
              - ALL
      agentImage:
        tag: 2.6.6
      webhook:
        failurePolicy: Fail
        matchConditions:
          - name: asks-for-an-agent
            expression: has(object.metadata.annotations) && 'vault.hashicorp.com/agent-inject' in object.metadata.annotations && !(object.metadata.annotations['vault.hashicorp.com/agent-inject'].lowerAscii() in ['false', 'f', '0'])
          - name: is-new
            expression: request.operation == 'CREATE'
    server:
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
        limits:
          memory: 1Gi
      priorityClassName: system-cluster-critical
      updateStrategyType: RollingUpdate
      statefulSet:
        annotations:
          reloader.stakater.com/auto: "true"
        securityContext:
          pod:
            runAsNonRoot: true
            runAsUser: 100
            runAsGroup: 1000
            fsGroup: 1000
            seccompProfile:
              type: RuntimeDefault
          container:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
      dataStorage:
        enabled: true
        size: 10Gi
      extraVolumes:
        - type: secret
          name: openbao-server-tls
        - type: configMap
          name: openbao-set-up
      extraEnvironmentVars:
        BAO_CACERT: /openbao/userconfig/openbao-server-tls/ca.crt
      extraSecretEnvironmentVars:
        - envName: BAO_UNSEAL_KEY
          secretName: openbao-unseal
          secretKey: key
        - envName: BAO_ADMIN_PASSWORD
          secretName: openbao-admin
          secretKey: password
      extraArgs: $(test "$HOSTNAME" = openbao-2 || exit 0; until known=1; for n in 0 1; do answer=$(BAO_CLIENT_TIMEOUT=5 BAO_MAX_RETRIES=0 bao operator init -status -tls-skip-verify -address=https://openbao-$n.openbao-internal:8200) && exit; echo "$answer" | grep -q "is not initialized" || known=0; done; test $known = 1; do sleep 2; done; echo -config=/openbao/userconfig/openbao-set-up/set-up.json)
      readinessProbe:
        path: /v1/sys/health?standbyok=true&uninitcode=204
      ha:
        enabled: true
        replicas: 3
        disruptionBudget:
          enabled: true
        apiAddr: https://$(BAO_K8S_POD_NAME).openbao-internal:8200
        raft:
          enabled: true
          setNodeId: true
          config: |-
            {
              "ui": true,
              "listener": [
                {
                  "tcp": {
                    "address": "[::]:8200",
                    "cluster_address": "[::]:8201",
                    "tls_cert_file": "/openbao/userconfig/openbao-server-tls/tls.crt",
                    "tls_key_file": "/openbao/userconfig/openbao-server-tls/tls.key",
                    "telemetry": {
                      "unauthenticated_metrics_access": true
                    }
                  }
                }
              ],
              "storage": [
                {
                  "raft": {
                    "path": "/openbao/data",
                    "retry_join": [
                      {
                        "leader_api_addr": "https://openbao-0.openbao-internal:8200",
                        "leader_ca_cert_file": "/openbao/userconfig/openbao-server-tls/ca.crt"
                      },
                      {
                        "leader_api_addr": "https://openbao-1.openbao-internal:8200",
                        "leader_ca_cert_file": "/openbao/userconfig/openbao-server-tls/ca.crt"
                      },
                      {
                        "leader_api_addr": "https://openbao-2.openbao-internal:8200",
                        "leader_ca_cert_file": "/openbao/userconfig/openbao-server-tls/ca.crt"
                      }
                    ]
                  }
                }
              ],
              "service_registration": [
                {
                  "kubernetes": {}
                }
              ],
              "telemetry": {
                "prometheus_retention_time": "30s",
                "disable_hostname": true
              },
              "audit": [
                {
                  "file": {
                    "to-stdout": {
                      "description": "standard output",
                      "options": {
                        "file_path": "stdout"
                      }
                    }
                  }
                }
              ],
              "seal": [
                {
                  "static": {
                    "current_key_id": "1",
                    "current_key": "env://BAO_UNSEAL_KEY"
                  }
                }
              ]
            }
      image:
        tag: 2.6.6
    ui:
      enabled: true
      activeOpenbaoPodOnly: true
  objectsBefore:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata:
        name: openbao-server
        namespace: openbao
      spec:
        secretName: openbao-server-tls
        commonName: openbao
        dnsNames:
          - openbao
          - openbao.openbao
          - openbao.openbao.svc
          - openbao-active
          - openbao-active.openbao
          - openbao-active.openbao.svc
          - openbao-standby
          - openbao-standby.openbao
          - openbao-standby.openbao.svc
          - openbao-ui
          - openbao-ui.openbao
          - openbao-ui.openbao.svc
          - "*.openbao-internal"
          - "*.openbao-internal.openbao.svc"
          - localhost
        ipAddresses:
          - 127.0.0.1
          - ::1
        duration: 19200h
        renewBefore: 9600h
        privateKey:
          algorithm: ECDSA
          size: 256
        issuerRef:
          group: cert-manager.io
          kind: ClusterIssuer
          name: cluster-ca
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: openbao-set-up
        namespace: openbao
      data:
        set-up.json: |-
          {
            "initialize": [
              {
                "secrets": {
                  "request": [
                    {
                      "mount-secret": {
                        "operation": "update",
                        "path": "sys/mounts/secret",
                        "data": {
                          "type": "kv",
                          "options": {
                            "version": "2"
                          }
                        }
                      }
                    }
                  ]
                }
              },
              {
                "authority": {
                  "request": [
                    {
                      "mount-pki": {
                        "operation": "update",
                        "path": "sys/mounts/pki",
                        "data": {
                          "type": "pki",
                          "config": {
                            "max_lease_ttl": "87600h"
                          }
                        }
                      }
                    },
                    {
                      "generate-root": {
                        "operation": "update",
                        "path": "pki/root/generate/internal",
                        "data": {
                          "common_name": "sol OpenBAO CA",
                          "issuer_name": "root",
                          "key_type": "ec",
                          "key_bits": 256,
                          "ttl": "87600h"
                        }
                      }
                    }
                  ]
                }
              },
              {
                "administrator": {
                  "request": [
                    {
                      "policy-admin": {
                        "operation": "update",
                        "path": "sys/policies/acl/admin",
                        "data": {
                          "policy": "path \"*\" { capabilities = [\"create\",\"read\",\"update\",\"patch\",\"delete\",\"list\",\"sudo\"] }"
                        }
                      }
                    },
                    {
                      "enable-userpass": {
                        "operation": "update",
                        "path": "sys/auth/userpass",
                        "data": {
                          "type": "userpass"
                        }
                      }
                    },
                    {
                      "user-admin": {
                        "operation": "update",
                        "path": "auth/userpass/users/admin",
                        "data": {
                          "password": {
                            "eval_type": "string",
                            "eval_source": "env",
                            "env_var": "BAO_ADMIN_PASSWORD",
                            "require_present": true
                          },
                          "token_policies": [
                            "admin"
                          ]
                        }
                      }
                    }
                  ]
                }
              },
              {
                "clusters": {
                  "request": [
                    {
                      "enable-approle": {
                        "operation": "update",
                        "path": "sys/auth/approle",
                        "data": {
                          "type": "approle"
                        }
                      }
                    },
                    {
                      "policy-sol": {
                        "operation": "update",
                        "path": "sys/policies/acl/cluster-sol",
                        "data": {
                          "policy": "path \"secret/data/sol/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/sol/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-sol\" { capabilities = [\"update\"] }"
                        }
                      }
                    },
                    {
                      "certificates-sol": {
                        "operation": "update",
                        "path": "pki/roles/cluster-sol",
                        "data": {
                          "allowed_domains": [
                            "sol.internal",
                            "sol"
                          ],
                          "allow_subdomains": true,
                          "allow_bare_domains": true,
                          "key_type": "any",
                          "require_cn": false,
                          "max_ttl": "2160h"
                        }
                      }
                    },
                    {
                      "role-sol": {
                        "operation": "update",
                        "path": "auth/approle/role/cluster-sol",
                        "data": {
                          "token_policies": [
                            "cluster-sol"
                          ],
                          "token_ttl": "20m",
                          "token_max_ttl": "1h"
                        }
                      }
                    },
                    {
                      "role-id-sol": {
                        "operation": "update",
                        "path": "auth/approle/role/cluster-sol/role-id",
                        "data": {
                          "role_id": "cluster-sol"
                        }
                      }
                    },
                    {
                      "policy-luna": {
                        "operation": "update",
                        "path": "sys/policies/acl/cluster-luna",
                        "data": {
                          "policy": "path \"secret/data/luna/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/luna/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-luna\" { capabilities = [\"update\"] }"
                        }
                      }
                    },
                    {
                      "certificates-luna": {
                        "operation": "update",
                        "path": "pki/roles/cluster-luna",
                        "data": {
                          "allowed_domains": [
                            "sol.internal",
                            "luna"
                          ],
                          "allow_subdomains": true,
                          "allow_bare_domains": true,
                          "key_type": "any",
                          "require_cn": false,
                          "max_ttl": "2160h"
                        }
                      }
                    },
                    {
                      "role-luna": {
                        "operation": "update",
                        "path": "auth/approle/role/cluster-luna",
                        "data": {
                          "token_policies": [
                            "cluster-luna"
                          ],
                          "token_ttl": "20m",
                          "token_max_ttl": "1h"
                        }
                      }
                    },
                    {
                      "role-id-luna": {
                        "operation": "update",
                        "path": "auth/approle/role/cluster-luna/role-id",
                        "data": {
                          "role_id": "cluster-luna"
                        }
                      }
                    }
                  ]
                }
              },
              {
                "injector": {
                  "request": [
                    {
                      "enable-kubernetes": {
                        "operation": "update",
                        "path": "sys/auth/kubernetes",
                        "data": {
                          "type": "kubernetes"
                        }
                      }
                    },
                    {
                      "configure-kubernetes": {
                        "operation": "update",
                        "path": "auth/kubernetes/config",
                        "data": {
                          "kubernetes_host": "https://kubernetes.default.svc"
                        }
                      }
                    }
                  ]
                }
              }
            ]
          }
  secrets:
    - configKey: openbaoUnsealKey
      random: hex64
      description: "key that unseals OpenBAO: openssl rand -hex 32"
      name: openbao-unseal
      namespace: openbao
      keys:
        key: "{value}"
      encrypts:
        data: all data of OpenBAO
        lengths:
          - 32
          - 43
          - 44
          - 64
    - configKey: openbaoAdminPassword
      random: hex32
      description: initial password of OpenBAO's user admin
      name: openbao-admin
      namespace: openbao
      keys:
        password: "{value}"
  awaited: false
luna:
  objectsBefore/1/data/set-up.json: |-
    {
      "initialize": [
        {
          "secrets": {
            "request": [
              {
                "mount-secret": {
                  "operation": "update",
                  "path": "sys/mounts/secret",
                  "data": {
                    "type": "kv",
                    "options": {
                      "version": "2"
                    }
                  }
                }
              }
            ]
          }
        },
        {
          "authority": {
            "request": [
              {
                "mount-pki": {
                  "operation": "update",
                  "path": "sys/mounts/pki",
                  "data": {
                    "type": "pki",
                    "config": {
                      "max_lease_ttl": "87600h"
                    }
                  }
                }
              },
              {
                "generate-root": {
                  "operation": "update",
                  "path": "pki/root/generate/internal",
                  "data": {
                    "common_name": "luna OpenBAO CA",
                    "issuer_name": "root",
                    "key_type": "ec",
                    "key_bits": 256,
                    "ttl": "87600h"
                  }
                }
              }
            ]
          }
        },
        {
          "administrator": {
            "request": [
              {
                "policy-admin": {
                  "operation": "update",
                  "path": "sys/policies/acl/admin",
                  "data": {
                    "policy": "path \"*\" { capabilities = [\"create\",\"read\",\"update\",\"patch\",\"delete\",\"list\",\"sudo\"] }"
                  }
                }
              },
              {
                "enable-userpass": {
                  "operation": "update",
                  "path": "sys/auth/userpass",
                  "data": {
                    "type": "userpass"
                  }
                }
              },
              {
                "user-admin": {
                  "operation": "update",
                  "path": "auth/userpass/users/admin",
                  "data": {
                    "password": {
                      "eval_type": "string",
                      "eval_source": "env",
                      "env_var": "BAO_ADMIN_PASSWORD",
                      "require_present": true
                    },
                    "token_policies": [
                      "admin"
                    ]
                  }
                }
              }
            ]
          }
        },
        {
          "clusters": {
            "request": [
              {
                "enable-approle": {
                  "operation": "update",
                  "path": "sys/auth/approle",
                  "data": {
                    "type": "approle"
                  }
                }
              },
              {
                "policy-sol": {
                  "operation": "update",
                  "path": "sys/policies/acl/cluster-sol",
                  "data": {
                    "policy": "path \"secret/data/sol/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/sol/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-sol\" { capabilities = [\"update\"] }"
                  }
                }
              },
              {
                "certificates-sol": {
                  "operation": "update",
                  "path": "pki/roles/cluster-sol",
                  "data": {
                    "allowed_domains": [
                      "luna.internal",
                      "sol"
                    ],
                    "allow_subdomains": true,
                    "allow_bare_domains": true,
                    "key_type": "any",
                    "require_cn": false,
                    "max_ttl": "2160h"
                  }
                }
              },
              {
                "role-sol": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-sol",
                  "data": {
                    "token_policies": [
                      "cluster-sol"
                    ],
                    "token_ttl": "20m",
                    "token_max_ttl": "1h"
                  }
                }
              },
              {
                "role-id-sol": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-sol/role-id",
                  "data": {
                    "role_id": "cluster-sol"
                  }
                }
              },
              {
                "policy-luna": {
                  "operation": "update",
                  "path": "sys/policies/acl/cluster-luna",
                  "data": {
                    "policy": "path \"secret/data/luna/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/luna/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-luna\" { capabilities = [\"update\"] }"
                  }
                }
              },
              {
                "certificates-luna": {
                  "operation": "update",
                  "path": "pki/roles/cluster-luna",
                  "data": {
                    "allowed_domains": [
                      "luna.internal",
                      "luna"
                    ],
                    "allow_subdomains": true,
                    "allow_bare_domains": true,
                    "key_type": "any",
                    "require_cn": false,
                    "max_ttl": "2160h"
                  }
                }
              },
              {
                "role-luna": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-luna",
                  "data": {
                    "token_policies": [
                      "cluster-luna"
                    ],
                    "token_ttl": "20m",
                    "token_max_ttl": "1h"
                  }
                }
              },
              {
                "role-id-luna": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-luna/role-id",
                  "data": {
                    "role_id": "cluster-luna"
                  }
                }
              }
            ]
          }
        },
        {
          "injector": {
            "request": [
              {
                "enable-kubernetes": {
                  "operation": "update",
                  "path": "sys/auth/kubernetes",
                  "data": {
                    "type": "kubernetes"
                  }
                }
              },
              {
                "configure-kubernetes": {
                  "operation": "update",
                  "path": "auth/kubernetes/config",
                  "data": {
                    "kubernetes_host": "https://kubernetes.default.svc"
                  }
                }
              }
            ]
          }
        }
      ]
    }
terra:
  objectsBefore/1/data/set-up.json: |-
    {
      "initialize": [
        {
          "secrets": {
            "request": [
              {
                "mount-secret": {
                  "operation": "update",
                  "path": "sys/mounts/secret",
                  "data": {
                    "type": "kv",
                    "options": {
                      "version": "2"
                    }
                  }
                }
              }
            ]
          }
        },
        {
          "authority": {
            "request": [
              {
                "mount-pki": {
                  "operation": "update",
                  "path": "sys/mounts/pki",
                  "data": {
                    "type": "pki",
                    "config": {
                      "max_lease_ttl": "87600h"
                    }
                  }
                }
              },
              {
                "generate-root": {
                  "operation": "update",
                  "path": "pki/root/generate/internal",
                  "data": {
                    "common_name": "terra OpenBAO CA",
                    "issuer_name": "root",
                    "key_type": "ec",
                    "key_bits": 256,
                    "ttl": "87600h"
                  }
                }
              }
            ]
          }
        },
        {
          "administrator": {
            "request": [
              {
                "policy-admin": {
                  "operation": "update",
                  "path": "sys/policies/acl/admin",
                  "data": {
                    "policy": "path \"*\" { capabilities = [\"create\",\"read\",\"update\",\"patch\",\"delete\",\"list\",\"sudo\"] }"
                  }
                }
              },
              {
                "enable-userpass": {
                  "operation": "update",
                  "path": "sys/auth/userpass",
                  "data": {
                    "type": "userpass"
                  }
                }
              },
              {
                "user-admin": {
                  "operation": "update",
                  "path": "auth/userpass/users/admin",
                  "data": {
                    "password": {
                      "eval_type": "string",
                      "eval_source": "env",
                      "env_var": "BAO_ADMIN_PASSWORD",
                      "require_present": true
                    },
                    "token_policies": [
                      "admin"
                    ]
                  }
                }
              }
            ]
          }
        },
        {
          "clusters": {
            "request": [
              {
                "enable-approle": {
                  "operation": "update",
                  "path": "sys/auth/approle",
                  "data": {
                    "type": "approle"
                  }
                }
              },
              {
                "policy-sol": {
                  "operation": "update",
                  "path": "sys/policies/acl/cluster-sol",
                  "data": {
                    "policy": "path \"secret/data/sol/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/sol/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-sol\" { capabilities = [\"update\"] }"
                  }
                }
              },
              {
                "certificates-sol": {
                  "operation": "update",
                  "path": "pki/roles/cluster-sol",
                  "data": {
                    "allowed_domains": [
                      "terra.internal",
                      "sol"
                    ],
                    "allow_subdomains": true,
                    "allow_bare_domains": true,
                    "key_type": "any",
                    "require_cn": false,
                    "max_ttl": "2160h"
                  }
                }
              },
              {
                "role-sol": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-sol",
                  "data": {
                    "token_policies": [
                      "cluster-sol"
                    ],
                    "token_ttl": "20m",
                    "token_max_ttl": "1h"
                  }
                }
              },
              {
                "role-id-sol": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-sol/role-id",
                  "data": {
                    "role_id": "cluster-sol"
                  }
                }
              },
              {
                "policy-luna": {
                  "operation": "update",
                  "path": "sys/policies/acl/cluster-luna",
                  "data": {
                    "policy": "path \"secret/data/luna/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/luna/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-luna\" { capabilities = [\"update\"] }"
                  }
                }
              },
              {
                "certificates-luna": {
                  "operation": "update",
                  "path": "pki/roles/cluster-luna",
                  "data": {
                    "allowed_domains": [
                      "terra.internal",
                      "luna"
                    ],
                    "allow_subdomains": true,
                    "allow_bare_domains": true,
                    "key_type": "any",
                    "require_cn": false,
                    "max_ttl": "2160h"
                  }
                }
              },
              {
                "role-luna": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-luna",
                  "data": {
                    "token_policies": [
                      "cluster-luna"
                    ],
                    "token_ttl": "20m",
                    "token_max_ttl": "1h"
                  }
                }
              },
              {
                "role-id-luna": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-luna/role-id",
                  "data": {
                    "role_id": "cluster-luna"
                  }
                }
              }
            ]
          }
        },
        {
          "injector": {
            "request": [
              {
                "enable-kubernetes": {
                  "operation": "update",
                  "path": "sys/auth/kubernetes",
                  "data": {
                    "type": "kubernetes"
                  }
                }
              },
              {
                "configure-kubernetes": {
                  "operation": "update",
                  "path": "auth/kubernetes/config",
                  "data": {
                    "kubernetes_host": "https://kubernetes.default.svc"
                  }
                }
              }
            ]
          }
        }
      ]
    }
home:
  objectsBefore/1/data/set-up.json: |-
    {
      "initialize": [
        {
          "secrets": {
            "request": [
              {
                "mount-secret": {
                  "operation": "update",
                  "path": "sys/mounts/secret",
                  "data": {
                    "type": "kv",
                    "options": {
                      "version": "2"
                    }
                  }
                }
              }
            ]
          }
        },
        {
          "authority": {
            "request": [
              {
                "mount-pki": {
                  "operation": "update",
                  "path": "sys/mounts/pki",
                  "data": {
                    "type": "pki",
                    "config": {
                      "max_lease_ttl": "87600h"
                    }
                  }
                }
              },
              {
                "generate-root": {
                  "operation": "update",
                  "path": "pki/root/generate/internal",
                  "data": {
                    "common_name": "home OpenBAO CA",
                    "issuer_name": "root",
                    "key_type": "ec",
                    "key_bits": 256,
                    "ttl": "87600h"
                  }
                }
              }
            ]
          }
        },
        {
          "administrator": {
            "request": [
              {
                "policy-admin": {
                  "operation": "update",
                  "path": "sys/policies/acl/admin",
                  "data": {
                    "policy": "path \"*\" { capabilities = [\"create\",\"read\",\"update\",\"patch\",\"delete\",\"list\",\"sudo\"] }"
                  }
                }
              },
              {
                "enable-userpass": {
                  "operation": "update",
                  "path": "sys/auth/userpass",
                  "data": {
                    "type": "userpass"
                  }
                }
              },
              {
                "user-admin": {
                  "operation": "update",
                  "path": "auth/userpass/users/admin",
                  "data": {
                    "password": {
                      "eval_type": "string",
                      "eval_source": "env",
                      "env_var": "BAO_ADMIN_PASSWORD",
                      "require_present": true
                    },
                    "token_policies": [
                      "admin"
                    ]
                  }
                }
              }
            ]
          }
        },
        {
          "clusters": {
            "request": [
              {
                "enable-approle": {
                  "operation": "update",
                  "path": "sys/auth/approle",
                  "data": {
                    "type": "approle"
                  }
                }
              },
              {
                "policy-sol": {
                  "operation": "update",
                  "path": "sys/policies/acl/cluster-sol",
                  "data": {
                    "policy": "path \"secret/data/sol/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/sol/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-sol\" { capabilities = [\"update\"] }"
                  }
                }
              },
              {
                "certificates-sol": {
                  "operation": "update",
                  "path": "pki/roles/cluster-sol",
                  "data": {
                    "allowed_domains": [
                      "home.example.net",
                      "sol"
                    ],
                    "allow_subdomains": true,
                    "allow_bare_domains": true,
                    "key_type": "any",
                    "require_cn": false,
                    "max_ttl": "2160h"
                  }
                }
              },
              {
                "role-sol": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-sol",
                  "data": {
                    "token_policies": [
                      "cluster-sol"
                    ],
                    "token_ttl": "20m",
                    "token_max_ttl": "1h"
                  }
                }
              },
              {
                "role-id-sol": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-sol/role-id",
                  "data": {
                    "role_id": "cluster-sol"
                  }
                }
              },
              {
                "policy-luna": {
                  "operation": "update",
                  "path": "sys/policies/acl/cluster-luna",
                  "data": {
                    "policy": "path \"secret/data/luna/*\" { capabilities = [\"read\"] }\npath \"secret/metadata/luna/*\" { capabilities = [\"read\", \"list\"] }\npath \"pki/sign/cluster-luna\" { capabilities = [\"update\"] }"
                  }
                }
              },
              {
                "certificates-luna": {
                  "operation": "update",
                  "path": "pki/roles/cluster-luna",
                  "data": {
                    "allowed_domains": [
                      "home.example.net",
                      "luna"
                    ],
                    "allow_subdomains": true,
                    "allow_bare_domains": true,
                    "key_type": "any",
                    "require_cn": false,
                    "max_ttl": "2160h"
                  }
                }
              },
              {
                "role-luna": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-luna",
                  "data": {
                    "token_policies": [
                      "cluster-luna"
                    ],
                    "token_ttl": "20m",
                    "token_max_ttl": "1h"
                  }
                }
              },
              {
                "role-id-luna": {
                  "operation": "update",
                  "path": "auth/approle/role/cluster-luna/role-id",
                  "data": {
                    "role_id": "cluster-luna"
                  }
                }
              }
            ]
          }
        },
        {
          "injector": {
            "request": [
              {
                "enable-kubernetes": {
                  "operation": "update",
                  "path": "sys/auth/kubernetes",
                  "data": {
                    "type": "kubernetes"
                  }
                }
              },
              {
                "configure-kubernetes": {
                  "operation": "update",
                  "path": "auth/kubernetes/config",
                  "data": {
                    "kubernetes_host": "https://kubernetes.default.svc"
                  }
                }
              }
            ]
          }
        }
      ]
    }
sol with v2.1:
  chart/version: 0.30.9
  values/injector/agentImage/tag: 2.7.4
  values/server/image/tag: 2.7.4
