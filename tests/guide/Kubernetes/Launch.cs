using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>The process that a kubelet makes of a pod: its user, variables, arguments and volumes.</summary>
internal sealed partial class Launch
{
    /// <summary>What a machine offers to pods.</summary>
    public const long MachineBytes = 4L << 30;

    /// <param name="pod">Its specification.</param>
    /// <param name="fields">Its values for the downward API.</param>
    /// <param name="objects">The ConfigMaps and Secrets that exist.</param>
    /// <param name="claim">The folder of the volume with a name that is not among those of the pod.</param>
    /// <param name="scratch">An empty folder for the other volumes.</param>
    public Launch(V1PodSpec pod, Dictionary<string, string> fields, List<object> objects, Func<string, string> claim, string scratch)
    {
        V1Container container = Assert.Single(pod.Containers);
        // The image has one program, and no shell.
        Assert.Null(container.Command);
        Assert.Null(container.Lifecycle);
        User = $"{pod.SecurityContext.RunAsUser}:{pod.SecurityContext.RunAsGroup}";
        foreach (V1EnvVar variable in container.Env ?? [])
        {
            Variables[variable.Name] = variable.ValueFrom switch
            {
                { FieldRef: { } field } => fields[field.FieldPath],
                { SecretKeyRef: { } key } => Secret(objects, key.Name)[key.Key],
                { ResourceFieldRef: { Resource: "limits.memory", Divisor: null } } =>
                    $"{container.Resources.Limits?["memory"].ToInt64() ?? MachineBytes}",
                _ => throw new NotSupportedException(variable.Name),
            };
        }

        Arguments = [.. container.Args.Select(argument =>
            Reference().Replace(argument, match => match.Value == "$$" ? "$" : Variables[match.Groups[1].Value]))];
        foreach (V1VolumeMount mount in container.VolumeMounts ?? [])
        {
            V1Volume? volume = pod.Volumes.SingleOrDefault(volume => volume.Name == mount.Name);
            Mounts.Add((volume is null ? claim(mount.Name) : Fill(Path.Combine(scratch, mount.Name), volume, objects), mount.MountPath));
        }
    }

    public string User { get; }

    public Dictionary<string, string> Variables { get; } = [];

    public string[] Arguments { get; }

    public List<(string Folder, string Path)> Mounts { get; } = [];

    public static IDictionary<string, string> Secret(List<object> objects, string name) =>
        objects.OfType<V1Secret>().Single(secret => secret.Metadata.Name == name).StringData;

    private static string Fill(string folder, V1Volume volume, List<object> objects)
    {
        Directory.CreateDirectory(folder);
        IDictionary<string, string> files = volume.Secret is { } secret ? Secret(objects, secret.SecretName)
            : objects.OfType<V1ConfigMap>().Single(map => map.Metadata.Name == volume.ConfigMap.Name).Data;
        foreach ((string name, string text) in files) File.WriteAllText(Path.Combine(folder, name), text);
        return folder;
    }

    [GeneratedRegex(@"\$\$|\$\((\w+)\)")]
    private static partial Regex Reference();
}
