using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// Does with rendered manifests what Helm, the controllers of StatefulSets and jobs, and the kubelets do, on plain processes. A rolling
/// update goes on as soon as a pod is ready, without <c>minReadySeconds</c>. Volumes outlive their pods.
/// </summary>
internal sealed class Player(string folder, PodNetwork network)
{
    private const string Namespace = "shop";
    private const int JobMs = 300_000;

    private readonly ConcurrentDictionary<int, Pod> _pods = [];
    private List<object> _applied = [];
    private int _launches;

    /// <summary>The Secrets that the user has made.</summary>
    public List<V1Secret> Secrets { get; } = [];

    /// <summary>The machine of each pod, by its ordinal. A cluster that is made without looking at them has each shard on one.</summary>
    public int[] Machines { get; set; } = [0, 1, 2, 2, 0, 1, 0, 1, 2];

    public PodNetwork Network => network;

    public IReadOnlyDictionary<int, Pod> Pods => _pods;

    /// <summary>All that exists in the namespace.</summary>
    public List<object> Objects => [.. _applied, .. Secrets];

    private V1StatefulSet Set => _applied.OfType<V1StatefulSet>().Single();

    /// <summary>Installs or upgrades, and waits for the rolling update and the job. Returns the output of a hook that has failed.</summary>
    public string? TryApply(List<object> objects)
    {
        V1Job[] hooks = [.. objects.OfType<V1Job>().Where(static job => job.GetAnnotation("helm.sh/hook") is not null)];
        foreach (V1Job hook in hooks)
        {
            Assert.Equal("pre-upgrade,pre-rollback", hook.GetAnnotation("helm.sh/hook"));
            if (_applied.Count > 0 && !AwaitJob(StartJob(hook), hook, retries: 0)) return File.ReadAllText(Log(hook.Name()));
        }

        _applied = [.. objects.Except(hooks)];
        int count = Set.Spec.Replicas!.Value;
        Assert.Equal("Parallel", Set.Spec.PodManagementPolicy);
        Stop([.. _pods.Keys.Where(ordinal => ordinal >= count)]);
        foreach (int ordinal in Enumerable.Range(0, count).Where(ordinal => !_pods.ContainsKey(ordinal))) Start(ordinal);
        V1Job job = _applied.OfType<V1Job>().Single();
        Process running = StartJob(job);
        for (int ordinal = count - 1; ordinal >= 0; ordinal--)
        {
            if (KubernetesJson.Serialize(_pods[ordinal].Template) != KubernetesJson.Serialize(Set.Spec.Template))
            {
                Stop(ordinal);
                Start(ordinal);
            }

            AwaitReady(ordinal);
        }

        Assert.True(AwaitJob(running, job, job.Spec.BackoffLimit!.Value), Logs());
        foreach (int ordinal in _pods.Keys) AwaitReady(ordinal);
        return null;
    }

    public void Apply(List<object> objects) => Assert.True(TryApply(objects) is null, Logs());

    /// <summary>The addresses to which a port of a Service leads.</summary>
    public List<(string Address, int Port)> Endpoints(string portName)
    {
        V1ServiceSpec service = _applied.OfType<V1Service>().MinBy(static service => service.Spec.ClusterIP == "None")!.Spec;
        V1ServicePort port = service.Ports.Single(port => port.Name == portName);
        return [.. _pods.Values.Where(pod => (pod.IsReady || service.PublishNotReadyAddresses == true)
                && !service.Selector.Except(pod.Template.Metadata.Labels).Any())
            .Select(pod => (pod.Address, port.TargetPort is { } target ? pod.Port(target.Value) : port.Port))];
    }

    public void Start(int ordinal)
    {
        string name = $"{Set.Name()}-{ordinal}";
        Dictionary<string, string> fields = new()
        {
            ["metadata.name"] = name,
            ["metadata.namespace"] = Namespace,
            ["spec.nodeName"] = $"machine-{Machines[ordinal]}.example",
        };
        (Process process, string address) = network.Start(Prepare(Set.Spec.Template.Spec, fields, _ => Volume(ordinal)), Log(name));
        _pods[ordinal] = new Pod(Set.Spec.Template, process, address);
        network.Name(Names(ordinal), address);
    }

    public void Stop(params int[] ordinals)
    {
        foreach (int ordinal in ordinals) _pods[ordinal].Terminate();
        foreach (int ordinal in ordinals)
        {
            _pods[ordinal].AwaitExit();
            _pods.TryRemove(ordinal, out _);
            network.Name(Names(ordinal), null);
        }
    }

    public void AwaitReady(int ordinal) => Patience.Until(() =>
    {
        if (_pods.Values.Any(static pod => pod.HasCrashed)) Assert.Fail($"A pod has ended by itself.\n{Logs()}");
        return _pods[ordinal].IsReady;
    }, $"pod {ordinal} is ready", explanation: Logs);

    /// <summary>The folder of a pod's claim, which all users may write, as <c>fsGroup</c> allows it to the pod.</summary>
    public string Volume(int ordinal)
    {
        string volume = Directory.CreateDirectory(Path.Combine(folder, $"data-{ordinal}")).FullName;
        Assert.Equal(0, Shell.Run("chmod", ["777", volume]).Code);
        return volume;
    }

    /// <summary>The ends of the logs of all pods, first those of jobs.</summary>
    public string Logs() => string.Concat(Directory.GetFiles(folder, "*.log").OrderBy(static file => char.IsDigit(file[^5]) ? file : "")
        .Select(static file => $"--- {Path.GetFileName(file)}\n{string.Join('\n', File.ReadLines(file).TakeLast(25)
            .Select(static line => line[..Math.Min(line.Length, 250)]))}\n"));

    private Launch Prepare(V1PodSpec pod, Dictionary<string, string> fields, Func<string, string> claim) =>
        new(pod, fields, Objects, claim, Path.Combine(folder, $"volumes-{_launches++}"));

    private Process StartJob(V1Job job) =>
        network.Start(Prepare(job.Spec.Template.Spec, [], name => throw new KeyNotFoundException(name)), Log(job.Name())).Process;

    private bool AwaitJob(Process first, V1Job job, int retries)
    {
        using Process running = first;
        if (!running.WaitForExit(JobMs)) Assert.Fail($"The job {job.Name()} does not end.\n{Logs()}");
        return running.ExitCode == 0 || (retries > 0 && AwaitJob(StartJob(job), job, retries - 1));
    }

    private string[] Names(int ordinal) => [.. ((string[])["", $".{Namespace}.svc"]).Select(suffix =>
        $"{Set.Name()}-{ordinal}.{Set.Spec.ServiceName}{suffix}")];

    private string Log(string name) => Path.Combine(folder, name + ".log");
}
