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

    /// <param name="template">Its specification.</param>
    /// <param name="fields">Its values for the downward API.</param>
    /// <param name="objects">The ConfigMaps and Secrets that exist.</param>
    /// <param name="claim">The folder of the volume with a name that is not among those of the pod.</param>
    /// <param name="scratch">An empty folder for the other volumes.</param>
    public Launch(V1PodTemplateSpec template, Dictionary<string, string> fields, List<object> objects, Func<string, string> claim,
        string scratch)
    {
        V1PodSpec pod = template.Spec;
        V1Container container = Assert.Single(pod.Containers);
        Assert.Null(pod.InitContainers);
        foreach (KeyValuePair<string, string> annotation in template.Metadata?.Annotations ?? new Dictionary<string, string>())
            fields[$"metadata.annotations['{annotation.Key}']"] = annotation.Value;
        // The image has one program, and no shell.
        Assert.Null(container.Command);
        Assert.Null(container.Lifecycle);
        User = $"{pod.SecurityContext.RunAsUser}:{pod.SecurityContext.RunAsGroup}";
        foreach (V1EnvVar variable in container.Env ?? [])
        {
            Variables[variable.Name] = variable.ValueFrom switch
            {
                null => variable.Value,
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
            string folder = volume is null ? claim(mount.Name) : Fill(Path.Combine(scratch, mount.Name), Files(volume, fields, objects));
            Mounts.Add((folder, mount.MountPath));
        }
    }

    public string User { get; }

    public Dictionary<string, string> Variables { get; } = [];

    public string[] Arguments { get; }

    public List<(string Folder, string Path)> Mounts { get; } = [];

    public static IDictionary<string, string> Secret(List<object> objects, string name) =>
        objects.OfType<V1Secret>().Single(secret => secret.Metadata.Name == name).StringData;

    private static IDictionary<string, string> Files(V1Volume volume, Dictionary<string, string> fields, List<object> objects) =>
        volume switch
        {
            { Secret: { } secret } => Secret(objects, secret.SecretName),
            { ConfigMap: { } map } => Files(new V1ConfigMapProjection { Name = map.Name }, objects),
            { Projected.Sources: { } sources } => sources.SelectMany(source => Files(source.ConfigMap, objects)).ToDictionary(),
            { DownwardAPI.Items: { } items } => items.ToDictionary(static item => item.Path, item => fields[item.FieldRef.FieldPath]),
            _ => throw new NotSupportedException(volume.Name),
        };

    private static IDictionary<string, string> Files(V1ConfigMapProjection source, List<object> objects)
    {
        V1ConfigMap? map = objects.OfType<V1ConfigMap>().SingleOrDefault(map => map.Metadata.Name == source.Name);
        Assert.True(map is not null || source.Optional == true, $"There is no ConfigMap {source.Name}");
        return map is null ? new Dictionary<string, string>()
            : source.Items?.ToDictionary(static item => item.Path, item => map.Data[item.Key]) ?? map.Data;
    }

    private static string Fill(string folder, IDictionary<string, string> files)
    {
        Directory.CreateDirectory(folder);
        foreach ((string name, string text) in files) File.WriteAllText(Path.Combine(folder, name), text);
        return folder;
    }

    [GeneratedRegex(@"\$\$|\$\((\w+)\)")]
    private static partial Regex Reference();
}
