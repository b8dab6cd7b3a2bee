using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using k8s;
using k8s.Models;

namespace Hexad.Guide.Kubernetes;

/// <summary>The stand-in for the kubelets of all machines: it watches the pods, and runs those that the scheduler has placed.</summary>
internal sealed class Kubelet
{
    private readonly ConcurrentDictionary<string, Pod> _pods = [];
    private readonly Task _watch;

    public Kubelet(k8s.Kubernetes client, PodNetwork network, string logs)
    {
        // The stories block threads of the pool while they wait for the API server.
        ThreadPool.SetMinThreads(16, 16);
        _watch = Task.Run(async () =>
        {
            await foreach ((WatchEventType change, V1Pod pod) in client.CoreV1.WatchListPodForAllNamespacesAsync(timeoutSeconds: 7200))
            {
                if (pod.Spec.NodeName is null) continue;
                Pod running = _pods.GetOrAdd(pod.Uid(), _ => new Pod(client.CoreV1, network, pod, Path.Combine(logs, pod.Namespace())));
                if (change == WatchEventType.Deleted || pod.Metadata.DeletionTimestamp is not null) running.Delete();
            }
        });
    }

    /// <summary>The end of a log.</summary>
    public static string Tail(string log) => $"--- {Path.GetFileName(log)}\n"
        + string.Concat(File.ReadLines(log).TakeLast(10).Select(static line => line[..Math.Min(line.Length, 250)] + "\n"));

    /// <summary>All pods that have been placed in a namespace, also those that have ended.</summary>
    public List<Pod> PodsOf(string space) => _watch.IsCompleted
        ? throw new InvalidOperationException("The watch of the pods has ended", _watch.Exception)
        : [.. _pods.Values.Where(pod => pod.Definition.Namespace() == space)];
}
