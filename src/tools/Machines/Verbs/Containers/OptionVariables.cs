using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Reads options from the environment: <c>--node-memory</c> from HEXAD_NODE_MEMORY, and so on. Empty means unset.</summary>
internal static partial class OptionVariables
{
    public const string Help = "Each option can also be a variable, such as HEXAD_PEERS for --peers. Commas separate repeated values.";

    // Those that are no options: of the image, of the server, of a restore, and of the clients that "hexad connect" sets up.
    private static readonly string[] Others =
    [
        "HEXAD_PROTECTED_MODE", "HEXAD_RUN_AS", "HEXAD_REPLACES", Platform.Variable, "HEXAD_IO_THREADS", MachineDirectory.Variable,
        RestoreMemory.LimitVariable, RestoreMemory.PartVariable, "HEXAD_PASSWORD",
    ];

    public static string NameOf(Flag flag) => "HEXAD_" + flag.Name[2..].Replace('-', '_').ToUpperInvariant();

    public static IEnumerable<(string Name, string Value)> Read(MachineCommand command, Flag[] flags) =>
        flags.SelectMany(flag => Parse(command, flag));

    /// <summary>The variables with our prefix that nothing uses. Each is probably a misspelt option.</summary>
    public static string[] Unknown() =>
    [
        .. Ambient.VariableNames.Where(static name => name.StartsWith("HEXAD_", StringComparison.Ordinal) && !OfService().IsMatch(name)
                && Ambient.Variable(name)?.Trim() is [_, ..] value && !value.StartsWith("tcp://", StringComparison.Ordinal))
            .Except([.. Others, .. RunCommand.Command.Flags.Concat(ApplyCommand.Command.Flags).Select(NameOf)])
            .Order(StringComparer.Ordinal),
    ];

    // Kubernetes describes each Service of the namespace in such variables, and its name may begin with hexad.
    [GeneratedRegex(@"_SERVICE_(HOST|PORT)|_PORT_\d+_(TCP|UDP|SCTP)")]
    private static partial Regex OfService();

    private static List<(string Name, string Value)> Parse(MachineCommand command, Flag flag)
    {
        string text = Ambient.Variable(NameOf(flag))?.Trim() ?? "";
        // Kubernetes sets HEXAD_PORT to such an address in each pod beside a Service of the name hexad.
        if (text.Length == 0 || text.StartsWith("tcp://", StringComparison.Ordinal)) return [];
        if (flag.Value.Length == 0)
        {
            return text.ToLowerInvariant() switch
            {
                "yes" or "true" or "on" or "1" => [(flag.Name, "")],
                "no" or "false" or "off" or "0" => [],
                _ => throw MachineException.Usage($"{NameOf(flag)} needs yes or no."),
            };
        }

        // A list in a YAML file may have several lines.
        text = text.ReplaceLineEndings(",");
        string[] values = !flag.IsRepeatable ? [text]
            : text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        try
        {
            return new VerbParser(command).Parse([.. values.Select(value => $"{flag.Name}={value}")]).Flags;
        }
        catch (MachineException e)
        {
            throw MachineException.Usage($"{NameOf(flag)}: {e.Message}");
        }
    }
}
