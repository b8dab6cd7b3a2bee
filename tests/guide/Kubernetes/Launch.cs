using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Processes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>The process that a kubelet makes of a container: its program, user, variables, arguments and volumes.</summary>
internal sealed partial class Launch
{
    /// <summary>What a machine offers to pods.</summary>
    public const long MachineBytes = 4L << 30;

    /// <summary>An image with this tag has the program of the last release.</summary>
    public const string LastReleaseTag = "last-release";

    private readonly ICoreV1Operations _core;
    private readonly V1Pod _pod;

    /// <exception cref="HttpOperationException">Something that the pod needs does not exist.</exception>
    public Launch(ICoreV1Operations core, V1Pod pod, V1Container container, string resolver)
    {
        (_core, _pod) = (core, pod);
        Assert.Null(container.Command);
        Assert.Null(container.Lifecycle);
        Program = Path.GetFullPath(!container.Image.EndsWith($":{LastReleaseTag}", StringComparison.Ordinal) ? SourceTree.Hexad
            : EarlierReleases.Program(EarlierReleases.Last) ?? throw new InvalidOperationException(EarlierReleases.HowToBuild));
        User = $"{pod.Spec.SecurityContext.RunAsUser}:{pod.Spec.SecurityContext.RunAsGroup}";
        V1ServiceSpec api = core.ReadNamespacedService("kubernetes", "default").Spec;
        (Variables["KUBERNETES_SERVICE_HOST"], Variables["KUBERNETES_SERVICE_PORT"]) = (api.ClusterIP, $"{api.Ports[0].Port}");
        foreach (V1EnvVar variable in container.Env ?? [])
        {
            if (ValueOf(variable, container) is { } value) Variables[variable.Name] = value;
        }

        Arguments = [.. container.Args.Select(argument => Reference().Replace(argument,
            match => match.Value == "$$" ? "$" : Variables.GetValueOrDefault(match.Groups[1].Value, match.Value)))];
        string scratch = Directory.CreateDirectory($"/run/pods/{pod.Uid()}/{container.Name}").FullName;
        File.WriteAllText($"{scratch}/resolv.conf", PodNetwork.Resolver(resolver, pod.Namespace()));
        Mounts.Add(($"{scratch}/resolv.conf", "/etc/resolv.conf"));
        // The limit is only shown, and not enforced.
        File.WriteAllText($"{Directory.CreateDirectory($"{scratch}/cgroup")}/memory.max", $"{MemoryBytesOf(container)}");
        Mounts.Add(($"{scratch}/cgroup", "/sys/fs/cgroup"));
        foreach (V1VolumeMount mount in container.VolumeMounts ?? [])
        {
            V1Volume volume = pod.Spec.Volumes.Single(volume => volume.Name == mount.Name);
            string folder = volume.PersistentVolumeClaim is { } claim ? Claimed(claim.ClaimName) : Fill(volume);
            if (mount.SubPath is { } part && !Directory.Exists(folder = $"{folder}/{part}"))
                OpenToGroup(Directory.CreateDirectory(folder).FullName);
            Mounts.Add((folder, mount.MountPath));
        }
    }

    /// <summary>The program under test, for any image but that of the last release.</summary>
    public string Program { get; }

    public string User { get; }

    public Dictionary<string, string> Variables { get; } = [];

    public IEnumerable<string> Assignments => Variables.Select(static variable => $"{variable.Key}={variable.Value}");

    public string[] Arguments { get; }

    public List<(string Source, string Path)> Mounts { get; } = [];

    /// <summary>Brings the files of Secrets and ConfigMaps up to date.</summary>
    public void Refresh()
    {
        foreach (V1Volume volume in _pod.Spec.Volumes?.Where(static it => it.Secret is not null || it.ConfigMap is not null) ?? [])
        {
            try
            {
                Fill(volume);
            }
            catch (HttpOperationException fault) when (fault.Response.StatusCode == HttpStatusCode.NotFound)
            {
                // A kubelet leaves the files of an object that was deleted.
            }
        }
    }

    private static long MemoryBytesOf(V1Container container) =>
        container.Resources?.Limits?.TryGetValue("memory", out ResourceQuantity? limit) == true ? limit.ToInt64() : MachineBytes;

    private string? ValueOf(V1EnvVar variable, V1Container container) => variable.ValueFrom switch
    {
        null => variable.Value,
        { FieldRef: { } field } => Field(field.FieldPath),
        { SecretKeyRef: { } key } => Secret(key.Name)[key.Key],
        { ConfigMapKeyRef: { Optional: true } key } => Map(key.Name, isOptional: true).GetValueOrDefault(key.Key),
        { ResourceFieldRef.Resource: "limits.memory" } => $"{MemoryBytesOf(container)}",
        _ => throw new NotSupportedException(variable.Name),
    };

    private string Field(string path) => path.Split('\'') switch
    {
        ["metadata.name"] => _pod.Name(),
        ["metadata.namespace"] => _pod.Namespace(),
        ["metadata.uid"] => _pod.Uid(),
        ["spec.nodeName"] => _pod.Spec.NodeName,
        ["metadata.labels[", var name, "]"] => _pod.GetLabel(name) ?? "",
        ["metadata.annotations[", var name, "]"] => _pod.GetAnnotation(name) ?? "",
        _ => throw new NotSupportedException(path),
    };

    /// <summary>It is like a new file system that <c>fsGroup</c> has opened to the pod.</summary>
    private string Claimed(string claim)
    {
        string volume = _core.ReadNamespacedPersistentVolumeClaim(claim, _pod.Namespace()).Spec.VolumeName;
        string folder = _core.ReadPersistentVolume(volume).Spec.HostPath.Path;
        if (Directory.Exists(folder)) return folder;
        Directory.CreateDirectory($"{folder}/lost+found");
        OpenToGroup(folder);
        return folder;
    }

    private void OpenToGroup(string folder) => Assert.Equal(0,
        Shell.Run("sh", ["-ec", $"chgrp -R {_pod.Spec.SecurityContext.FsGroup} '{folder}'; chmod -R 2775 '{folder}'"]).Code);

    private string Fill(V1Volume volume)
    {
        string folder = Directory.CreateDirectory($"/run/pods/{_pod.Uid()}/volumes/{volume.Name}").FullName;
        if (volume.EmptyDir is not null)
        {
            if (Directory.GetFileSystemEntries(folder).Length == 0) OpenToGroup(folder);
            return folder;
        }

        IEnumerable<KeyValuePair<string, string>> files = volume switch
        {
            { Secret: { } secret } => Secret(secret.SecretName),
            { ConfigMap: { } map } => Map(map.Name, map.Optional == true),
            { DownwardAPI.Items: { } items } => Fields(items),
            { Projected.Sources: { } sources } => sources.SelectMany(Projected),
            _ => throw new NotSupportedException(volume.Name),
        };
        foreach ((string name, string text) in files)
        {
            string path = Path.Combine(folder, name), draft = $"{folder}.{Guid.NewGuid():N}";
            if (File.Exists(path) && File.ReadAllText(path) == text) continue;
            File.WriteAllText(draft, text);
            File.Move(draft, path, overwrite: true);
        }

        return folder;
    }

    private Dictionary<string, string> Projected(V1VolumeProjection source)
    {
        if (source.DownwardAPI is { } downward) return Fields(downward.Items);
        if (source.ServiceAccountToken is { } token)
        {
            var request = new Authenticationv1TokenRequest { Spec = new() { ExpirationSeconds = token.ExpirationSeconds } };
            V1TokenRequestStatus issued =
                _core.CreateNamespacedServiceAccountToken(request, _pod.Spec.ServiceAccountName, _pod.Namespace()).Status;
            return new() { [token.Path] = issued.Token };
        }

        Dictionary<string, string> data = Map(source.ConfigMap.Name, source.ConfigMap.Optional == true);
        return source.ConfigMap.Items?.Where(item => data.ContainsKey(item.Key))
            .ToDictionary(static item => item.Path, item => data[item.Key]) ?? data;
    }

    private Dictionary<string, string> Fields(IList<V1DownwardAPIVolumeFile> items) =>
        items.ToDictionary(static item => item.Path, item => Field(item.FieldRef.FieldPath));

    private Dictionary<string, string> Secret(string name) => _core.ReadNamespacedSecret(name, _pod.Namespace()).Data
        .ToDictionary(static entry => entry.Key, static entry => Encoding.UTF8.GetString(entry.Value));

    private Dictionary<string, string> Map(string name, bool isOptional)
    {
        try
        {
            return new(_core.ReadNamespacedConfigMap(name, _pod.Namespace()).Data);
        }
        catch (HttpOperationException fault) when (isOptional && fault.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return [];
        }
    }

    [GeneratedRegex(@"\$\$|\$\((\w+)\)")]
    private static partial Regex Reference();
}
