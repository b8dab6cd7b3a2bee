using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// A namespace with six machines of its own in three zones, and volumes that can move between them. It admits only pods that meet the
/// Pod Security Standard "restricted".
/// </summary>
internal sealed class Tenant
{
    public const string ZoneLabel = "topology.kubernetes.io/zone";

    private const int MachineCount = 6, VolumeCount = 12, PatienceMs = 900_000;

    private readonly Dictionary<int, string> _detached = [];

    public Tenant(Site site, string name)
    {
        (Site, Name) = (site, name);
        site.Core.CreateNamespace(new V1Namespace
        {
            Metadata = new V1ObjectMeta
            {
                Name = name,
                Labels = new Dictionary<string, string> { ["pod-security.kubernetes.io/enforce"] = "restricted" },
                Annotations = new Dictionary<string, string> { ["scheduler.alpha.kubernetes.io/node-selector"] = $"tenant={name}" },
            },
        });
        for (int number = 0; number < MachineCount; number++) site.Core.CreateNode(Machine($"{name}-{number}", $"zone-{number / 2}"));
        for (int number = 0; number < VolumeCount; number++) site.Core.CreatePersistentVolume(Volume($"{name}-{number}"));
        Await(() => site.Core.ListNamespacedServiceAccount(name).Items.Count > 0, "the controllers have prepared the namespace");
    }

    public Site Site { get; }

    public string Name { get; }

    /// <summary>The pods of the StatefulSet that have been placed and not deleted, by their ordinals.</summary>
    public Dictionary<int, Pod> Pods => Site.Kubelet.PodsOf(Name)
        .Where(static pod => !pod.IsDeleted && pod.Definition.GetLabel("app") == "hexad")
        .ToDictionary(static pod => pod.Definition.Name()[^1] - '0');

    public Outcome Helm(params string[] arguments) => Site.Plane.Run("helm", [.. arguments, "--namespace", Name]);

    public void Kubectl(string arguments, string input = "")
    {
        Outcome outcome = Site.Plane.Run("kubectl", [.. arguments.Split(' '), "--namespace", Name], input);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    public void AddSecret(string name, params (string Key, string Text)[] entries) => Site.Core.CreateNamespacedSecret(new V1Secret
    {
        Metadata = new V1ObjectMeta { Name = name },
        StringData = entries.ToDictionary(static entry => entry.Key, static entry => entry.Text),
    }, Name);

    /// <summary>
    /// Deletes a pod whose successor stays Pending until <see cref="EndPending"/>, while all others can be placed: no machine can
    /// attach its volume.
    /// </summary>
    public void MakePending(int ordinal, bool kills = false)
    {
        _detached[ordinal] = VolumeOf(ordinal);
        Kubectl($"label nodes --selector tenant={Name} {_detached[ordinal]}=detached");
        if (kills) Pods[ordinal].Kill();
        Kubectl($"delete pod hexad-{ordinal}");
        Await(() => Site.Core.ListNamespacedPod(Name, labelSelector: "app=hexad").Items.Any(static pod =>
            pod.Status.Conditions?.Any(static state => state.Reason == "Unschedulable") == true), "the scheduler finds no machine");
    }

    /// <summary>The scheduler takes the first machine that fits, so the zones and machines without a pod come first.</summary>
    public void EndPending(int ordinal)
    {
        HashSet<string> used = [.. Pods.Values.Select(static pod => pod.Definition.Spec.NodeName)];
        IList<V1Node> machines = Site.Core.ListNode(labelSelector: $"tenant={Name}").Items;
        HashSet<string> zones = [.. machines.Where(node => used.Contains(node.Name())).Select(static node => node.GetLabel(ZoneLabel))];
        IEnumerable<string> names = machines.OrderBy(node => (zones.Contains(node.GetLabel(ZoneLabel)), used.Contains(node.Name())))
            .Select(static node => node.Name());
        Kubectl($"label nodes {string.Join(' ', names)} {_detached[ordinal]}-");
    }

    /// <summary>Waits until all pods are of the latest revision and ready, and all jobs but the hooks have succeeded.</summary>
    public void AwaitRest() => Await(() =>
    {
        V1StatefulSet set = Site.Plane.Client.AppsV1.ReadNamespacedStatefulSet("hexad", Name);
        IList<V1Job> jobs = Site.Plane.Client.BatchV1.ListNamespacedJob(Name, labelSelector: "app=hexad-scale").Items;
        Assert.DoesNotContain(jobs, static job => job.Status.Conditions?.Any(static state => state.Type == "Failed") == true);
        return set.Status.ObservedGeneration == set.Metadata.Generation && jobs.All(static job => job.Status.Succeeded > 0)
            && new[] { set.Status.Replicas, set.Status.UpdatedReplicas, set.Status.ReadyReplicas, Pods.Count }
                .All(count => count == set.Spec.Replicas);
    }, "the pods are ready and the job is complete");

    /// <summary>Waits for something that a controller does, and fails at once if a node has crashed.</summary>
    public void Await(Func<bool> isSo, string what)
    {
        long next = 0;
        Patience.Until(() =>
        {
            if (Environment.TickCount64 < next) return false;
            next = Environment.TickCount64 + 500;
            AssertNoCrash();
            return isSo();
        }, what, PatienceMs);
    }

    public void AssertNoCrash() =>
        Assert.All(Site.Kubelet.PodsOf(Name), static pod => Assert.True(pod.Fault is null, $"{pod.Log}: {pod.Fault}"));

    /// <summary>What all pods have written whose names begin so.</summary>
    public string LogOf(string prefix) =>
        string.Concat(Logs().Where(log => Path.GetFileName(log).StartsWith(prefix, StringComparison.Ordinal)).Select(File.ReadAllText));

    /// <summary>The logs of all pods, the latest first.</summary>
    public IEnumerable<string> Logs() =>
        Site.Kubelet.PodsOf(Name).Select(static pod => pod.Log).Distinct().Where(File.Exists).OrderByDescending(File.GetLastWriteTimeUtc);

    private string VolumeOf(int ordinal) => Site.Core.ReadNamespacedPersistentVolumeClaim($"data-hexad-{ordinal}", Name).Spec.VolumeName;

    private V1Node Machine(string name, string zone) => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = name,
            Labels = new Dictionary<string, string> { ["tenant"] = Name, ["kubernetes.io/hostname"] = name, [ZoneLabel] = zone },
        },
        Status = new V1NodeStatus
        {
            Capacity = new Dictionary<string, ResourceQuantity>
            {
                ["cpu"] = new("8"),
                ["memory"] = new($"{Launch.MachineBytes}"),
                ["pods"] = new("110"),
            },
            Conditions = [new V1NodeCondition { Type = "Ready", Status = "True" }],
        },
    };

    private static V1PersistentVolume Volume(string name) => new()
    {
        Metadata = new V1ObjectMeta { Name = name },
        Spec = new V1PersistentVolumeSpec
        {
            AccessModes = ["ReadWriteOnce"],
            Capacity = new Dictionary<string, ResourceQuantity> { ["storage"] = new("10Gi") },
            HostPath = new V1HostPathVolumeSource { Path = $"/run/volumes/{name}" },
            NodeAffinity = new V1VolumeNodeAffinity
            {
                Required = new V1NodeSelector
                {
                    NodeSelectorTerms = [new() { MatchExpressions = [new() { Key = name, OperatorProperty = "DoesNotExist" }] }],
                },
            },
        },
    };
}
