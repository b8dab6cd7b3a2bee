using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Security.Cryptography;
using Hexad.Processes;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Hexad.Guide.Kubernetes;

/// <summary>The real etcd, API server, controller manager, scheduler, kube-proxy and CoreDNS.</summary>
internal sealed class ControlPlane
{
    private const string State = "/run/plane", Kubeconfig = State + "/kubeconfig", Certificate = State + "/apiserver.crt";
    private const int StartMs = 300_000;

    // Without the one for the life of nodes, machines need no heartbeats.
    private const string Controllers = "statefulset,job,ttl-after-finished,garbagecollector,endpointslice,disruption,serviceaccount,"
        + "root-ca-cert-publisher,persistentvolume-binder,pvc-protection";

    private readonly List<(string Name, Process Process)> _programs = [];
    private readonly string _version, _logs;

    public ControlPlane(string version, PodNetwork network, int dnsCacheSeconds, string logs)
    {
        (_version, _logs) = (version, logs);
        string token = Guid.NewGuid().ToString("N"), server = new UriBuilder("https", network.Hub, 6443).Uri.ToString().TrimEnd('/');
        WriteKeys(server, token);
        Start("etcd", $"--data-dir={State}/etcd", "--listen-client-urls=http://127.0.0.1:2379",
            "--advertise-client-urls=http://127.0.0.1:2379", "--listen-peer-urls=http://127.0.0.1:2380");
        Start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", $"--cert-dir={State}", $"--bind-address={network.Hub}",
            $"--advertise-address={network.Hub}", $"--service-cluster-ip-range={network.Services}", "--authorization-mode=RBAC",
            $"--token-auth-file={State}/tokens", $"--service-account-key-file={State}/accounts.key",
            $"--service-account-signing-key-file={State}/accounts.key", "--service-account-issuer=https://kubernetes.default.svc",
            "--enable-admission-plugins=PodNodeSelector", "--disable-admission-plugins=TaintNodesByCondition",
            // The cache of watches needs a newer etcd than conda-forge has.
            "--enable-priority-and-fairness=false", "--watch-cache=false");
        Client = new k8s.Kubernetes(new KubernetesClientConfiguration { Host = server, AccessToken = token, SkipTlsVerify = true });
        Patience.Until(IsServing, "the API server serves", StartMs, Logs);

        string[] member = [$"--kubeconfig={Kubeconfig}", "--leader-elect=false", "--secure-port=0"];
        Start("kube-controller-manager",
            [.. member, $"--controllers={Controllers}", $"--root-ca-file={Certificate}", "--kube-api-qps=100"]);
        Start("kube-scheduler", member);
        Client.CoreV1.CreateNode(new V1Node
        {
            Metadata = new V1ObjectMeta { Name = "hub" },
            Status = new V1NodeStatus { Addresses = [new V1NodeAddress { Type = "InternalIP", Address = network.Hub }] },
        });
        // The limits of connection tracking belong to the whole machine, so they are left alone.
        Start("kube-proxy", $"--kubeconfig={Kubeconfig}", "--hostname-override=hub", $"--bind-address={network.Hub}",
            "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0",
            "--oom-score-adj=0");
        // Clients have a cache of their own, as with several replicas of CoreDNS: they may have an old address while a job has the new one.
        File.WriteAllText($"{State}/Corefile", Resolver(network.Hub, dnsCacheSeconds) + Resolver("127.0.0.1", dnsCacheSeconds));
        Start("coredns", $"-conf={State}/Corefile");
    }

    public k8s.Kubernetes Client { get; }

    /// <summary>Starts Helm or kubectl as the administrator of this cluster, without the settings of the user.</summary>
    public Outcome Run(string program, string[] arguments, string input = "")
    {
        if (_programs.Exists(static started => started.Process.HasExited)) throw new InvalidOperationException(Logs());
        return Shell.Run("env", ["-i", "PATH=/usr/bin", $"HOME={State}", $"KUBECONFIG={Kubeconfig}",
            program == "helm" ? Chart.Program : PathOf(program), .. arguments], input, limitMs: 1_000_000);
    }

    private static string Resolver(string address, int cacheSeconds) => $$"""
        cluster.local:53 {
          bind {{address}}
          kubernetes cluster.local {
            kubeconfig {{Kubeconfig}} site
            ttl {{cacheSeconds}}
          }
          cache {{cacheSeconds}}
        }
        .:53 {
          bind {{address}}
          template ANY ANY {
            rcode NXDOMAIN
          }
        }

        """;

    private static void WriteKeys(string server, string token)
    {
        Directory.CreateDirectory(State);
        using var key = RSA.Create(2048);
        File.WriteAllText($"{State}/accounts.key", key.ExportRSAPrivateKeyPem());
        File.WriteAllText($"{State}/tokens", $"{token},admin,admin,system:masters\n");
        File.WriteAllText(Kubeconfig, $$$"""
            apiVersion: v1
            kind: Config
            current-context: site
            clusters: [{name: site, cluster: {server: "{{{server}}}", certificate-authority: {{{Certificate}}} }}]
            users: [{name: admin, user: {token: "{{{token}}}" }}]
            contexts: [{name: site, context: {cluster: site, user: admin}}]
            """);
        if (OperatingSystem.IsLinux()) File.SetUnixFileMode(Kubeconfig, UnixFileMode.UserRead);
    }

    private bool IsServing()
    {
        if (_programs.Exists(static started => started.Process.HasExited)) throw new InvalidOperationException(Logs());
        try
        {
            return File.Exists(Certificate) && Client.CoreV1.ListNamespacedService("default").Items.Count > 0;
        }
        catch (Exception fault) when (fault is HttpRequestException or HttpOperationException or OperationCanceledException)
        {
            return false;
        }
    }

    private string PathOf(string program) => SourceTree.PathTo($".servers/kubernetes-{_version}/bin/{program}");

    private void Start(string program, params string[] arguments) => _programs.Add((program,
        Shell.Start("sh", ["-c", "exec env -i PATH=\"$PATH\" \"$@\" >\"$0\" 2>&1", Log(program), PathOf(program), .. arguments])));

    private string Log(string program) => Path.Combine(_logs, program + ".log");

    private string Logs() => string.Concat(_programs.Select(started => Kubelet.Tail(Log(started.Name))));
}
