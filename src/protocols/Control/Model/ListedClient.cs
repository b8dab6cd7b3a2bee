using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A line of CLIENT LIST.</summary>
public sealed class ListedClient
{
    private readonly Dictionary<string, string> _fields = [];

    private ListedClient(string line)
    {
        foreach (string field in line.Split(' '))
            if (field.Split('=', 2) is [var name, var value]) _fields.TryAdd(name, value);
    }

    public long? Id => InfoFields.NumberIn(this["id"]);

    public long Bytes => InfoFields.NumberIn(this["tot-mem"]) ?? 0;

    /// <summary>What an operator can recognize it by: <c>10.0.0.9:51234 (user=app, cmd=monitor)</c>.</summary>
    public string Description
    {
        get
        {
            string[] shown = ["name", "user", "cmd"];
            return $"{this["addr"]} ({string.Join(", ", shown.Where(name => this[name] != "").Select(name => $"{name}={this[name]}"))})";
        }
    }

    private bool IsReplication => this["flags"].Any(static flag => flag is 'S' or 'M');

    private string this[string name] => _fields.GetValueOrDefault(name, "");

    /// <summary>The clients in a reply, without the links of replication.</summary>
    public static ListedClient[] AllIn(string list) =>
    [
        .. list.Split('\n').Select(static line => new ListedClient(line))
            .Where(static client => client is { Id: not null, IsReplication: false }),
    ];
}
