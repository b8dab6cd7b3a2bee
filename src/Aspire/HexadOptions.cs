using System;
using System.Collections.Generic;
using System.Globalization;
using System.Threading;
using System.Threading.Tasks;
using Aspire.Hosting.ApplicationModel;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Hosting.Aspire;

/// <summary>What a server, or all nodes of a cluster, have in common.</summary>
internal sealed class HexadOptions
{
    /// <summary>The address of all servers.</summary>
    public const string Host = "127.0.0.1";

    private readonly Dictionary<string, string> _values = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The password of all clients; null if there is none.</summary>
    public ParameterResource? Password { get; set; }

    /// <summary>Whether the data outlives the app host.</summary>
    public bool IsPersistent { get; init; }

    /// <summary>Makes the shards of a cluster durable; null if they are not meant to be.</summary>
    public DurableStart? Durability { get; set; }

    /// <summary>The key groups of a new cluster.</summary>
    public KeyGroups KeyGroups { get; set; } = KeyGroups.None;

    /// <summary>The option <c>databases</c>. The server itself refuses a value that is no number.</summary>
    public int Databases => int.TryParse(_values.GetValueOrDefault("databases"), CultureInfo.InvariantCulture, out int count)
        ? count : new NodeOptions().Databases;

    /// <summary>Sets an option of the configuration file.</summary>
    public void Set(string name, string value) => _values[name] = value;

    /// <summary>The options as they are in the configuration file.</summary>
    public async Task<List<(string Name, string Value)>> Lines(CancellationToken cancellation)
    {
        var lines = new List<(string, string)>();
        if (!IsPersistent) lines.Add(("save", ""));
        else if (Durability is not null) lines.AddRange([("appendonly", "yes"), ("appendfsync", "always")]);
        if (Password is not null && await Password.GetValueAsync(cancellation).ConfigureAwait(false) is { Length: > 0 } password)
            lines.AddRange([("requirepass", password), ("masterauth", password)]);
        foreach ((string name, string value) in _values) lines.Add((name, value));
        return lines;
    }

    /// <summary>The connection string for these nodes.</summary>
    public ReferenceExpression Connect(IReadOnlyList<HexadResource> nodes)
    {
        var text = new ReferenceExpressionBuilder();
        for (int i = 0; i < nodes.Count; i++)
        {
            if (i > 0) text.AppendLiteral(",");
            text.Append($"{nodes[i].HostExpression}:{nodes[i].PortExpression}");
        }

        if (Password is not null)
        {
            text.AppendLiteral(",password=");
            text.AppendFormatted(Password);
        }

        return text.Build();
    }

    /// <summary>The URI of a node.</summary>
    public ReferenceExpression Uri(HexadResource node) => Password is null
        ? ReferenceExpression.Create($"redis://{node.HostExpression}:{node.PortExpression}")
        : ReferenceExpression.Create($"redis://:{Password:uri}@{node.HostExpression}:{node.PortExpression}");

    /// <summary>The connection properties of a node, under the names that Aspire's Redis resource uses.</summary>
    public IEnumerable<KeyValuePair<string, ReferenceExpression>> Properties(HexadResource node)
    {
        yield return new("Host", ReferenceExpression.Create($"{node.HostExpression}"));
        yield return new("Port", ReferenceExpression.Create($"{node.PortExpression}"));
        if (Password is not null) yield return new("Password", ReferenceExpression.Create($"{Password}"));
        yield return new("Uri", Uri(node));
    }
}
