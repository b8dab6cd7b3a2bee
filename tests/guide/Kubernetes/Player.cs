using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Client;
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
    private V1Job? _job;
    private Process? _running;
    private int _launches;

    /// <summary>The Secrets that the user has made.</summary>
    public List<V1Secret> Secrets { get; } = [];

    /// <summary>The machine of each pod, by its ordinal. A cluster that is made without looking at them has each shard on one.</summary>
    public int[] Machines { get; set; } = [0, 1, 2, 2, 0, 1, 0, 1, 2];

    public PodNetwork Network => network;

    public IReadOnlyDictionary<int, Pod> Pods => _pods;

    /// <summary>All that exists in the namespace.</summary>
    public List<object> Objects => [.. _applied, .. Secrets];

    /// <summary>What the job that is no hook has written so far.</summary>
    public string JobLog => File.Exists(Log(_job!.Name())) ? File.ReadAllText(Log(_job.Name())) : "";

    private V1StatefulSet Set => _applied.OfType<V1StatefulSet>().Single();

    /// <summary>Installs or upgrades, and waits for the rolling update and the job.</summary>
    public void Apply(List<object> objects)
    {
        Submit(objects);
        Settle();
    }

    /// <summary>Installs or upgrades, and waits only for the hooks. Each revision has another job.</summary>
    public void Submit(List<object> objects)
    {
        Assert.True(TryHooks(objects, _applied.Count == 0 ? "pre-install" : "pre-upgrade") is null, Logs());
        Update(objects);
    }

    /// <summary>Applies the stored manifests of a revision again. Their job runs only if it does not exist.</summary>
    public void RollBack(List<object> objects)
    {
        Assert.True(TryHooks(objects, "pre-rollback") is null, Logs());
        if (_job?.Name() != Job(objects).Name()) Update(objects);
        Settle();
    }

    /// <summary>Runs the hooks of an event. Returns the output of one that has failed.</summary>
    public string? TryHooks(List<object> objects, string when)
    {
        foreach (V1Job hook in Jobs(objects, when))
        {
            Assert.Equal("before-hook-creation,hook-succeeded", hook.GetAnnotation("helm.sh/hook-delete-policy"));
            if (_job?.Name() == hook.Name()) DeleteJob();
            File.Delete(Log(hook.Name()));
            if (!Succeeds(StartJob(hook), hook)) return File.ReadAllText(Log(hook.Name()));
        }

        return null;
    }

    /// <summary>The hooks of an event, in their order; for an empty text, the job that is no hook.</summary>
    public static V1Job[] Jobs(List<object> objects, string when) => [.. objects.OfType<V1Job>()
        .Where(job => (job.GetAnnotation("helm.sh/hook") ?? "").Split(',').Contains(when))
        .OrderBy(static job => CNumber.Int32(job.GetAnnotation("helm.sh/hook-weight") ?? "0"))];

    public static V1Job Job(List<object> objects) => Assert.Single(Jobs(objects, ""));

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
        V1PodTemplateSpec pod = Set.Spec.Template;
        Launch launch = Prepare(pod, name, Machines[ordinal], _ => Volume(ordinal));
        (Process process, string address) = network.Start(launch, Log(name));
        _pods[ordinal] = new Pod(pod, process, address);
        network.Name(Names(ordinal), address);
    }

    public void Stop(params int[] ordinals)
    {
        foreach (int ordinal in ordinals) _pods[ordinal].Terminate();
        foreach (int ordinal in ordinals)
        {
            _pods[ordinal].AwaitExit(Logs);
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

    /// <summary>No step of a rolling update is taken yet. ConfigMaps that the manifests lack stay, as after <c>kubectl apply</c>.</summary>
    private void Update(List<object> objects)
    {
        V1ConfigMap[] maps = [.. objects.OfType<V1ConfigMap>().UnionBy(_applied.OfType<V1ConfigMap>(), static map => map.Name())];
        _applied = [.. objects.Where(static rendered => rendered is not (V1Job or V1ConfigMap)), .. maps];
        int count = Set.Spec.Replicas!.Value;
        Assert.Equal("Parallel", Set.Spec.PodManagementPolicy);
        Stop([.. _pods.Keys.Where(ordinal => ordinal >= count)]);
        foreach (int ordinal in Enumerable.Range(0, count).Where(ordinal => !_pods.ContainsKey(ordinal))) Start(ordinal);
        DeleteJob();
        _job = Job(objects);
        _running = StartJob(_job);
    }

    private void Settle()
    {
        foreach (int ordinal in _pods.Keys.OrderDescending())
        {
            if (KubernetesJson.Serialize(_pods[ordinal].Template) != KubernetesJson.Serialize(Set.Spec.Template))
            {
                Stop(ordinal);
                Start(ordinal);
            }

            AwaitReady(ordinal);
        }

        for (int retries = _job!.Spec.BackoffLimit!.Value; !Succeeds(_running!, _job); retries--)
        {
            Assert.True(retries > 0, Logs());
            _running = StartJob(_job);
        }

        foreach (int ordinal in _pods.Keys) AwaitReady(ordinal);
    }

    private void DeleteJob()
    {
        _running?.Kill();
        _running?.WaitForExit();
        (_job, _running) = (null, null);
    }

    private Launch Prepare(V1PodTemplateSpec pod, string name, int machine, Func<string, string> claim)
    {
        Dictionary<string, string> fields = new()
        {
            ["metadata.name"] = name,
            ["metadata.namespace"] = Namespace,
            ["spec.nodeName"] = $"machine-{machine}.example",
        };
        return new Launch(pod, fields, Objects, claim, Path.Combine(folder, $"volumes-{_launches++}"));
    }

    private Process StartJob(V1Job job) =>
        network.Start(Prepare(job.Spec.Template, job.Name(), 0, name => throw new KeyNotFoundException(name)), Log(job.Name())).Process;

    private bool Succeeds(Process running, V1Job job)
    {
        if (!running.WaitForExit(JobMs)) Assert.Fail($"The job {job.Name()} does not end.\n{Logs()}");
        return running.ExitCode == 0;
    }

    private string[] Names(int ordinal) => [.. ((string[])["", $".{Namespace}.svc"]).Select(suffix =>
        $"{Set.Name()}-{ordinal}.{Set.Spec.ServiceName}{suffix}")];

    private string Log(string name) => Path.Combine(folder, name + ".log");
}
