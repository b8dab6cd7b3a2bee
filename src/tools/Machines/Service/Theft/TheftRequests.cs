using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Both sides of the sealed requests that only the command after a theft sends.</summary>
internal static class TheftRequests
{
    public const string Bucket = "BUCKET", Nodes = "NODES", Close = "CLOSE";
    public const string Lines = "LINES", RestoreLines = "RESTORE-LINES", PrepareRestart = "PREPARE-RESTART";

    /// <summary>The <see cref="BucketSecrets"/> of a machine; empty texts for those that it lacks.</summary>
    public static Dictionary<string, string> BucketSecretsOf(LedgerExchange exchange, Endpoint service) =>
        BucketSecrets.Names.Zip(exchange.Call(service, Bucket)).ToDictionary();

    /// <summary>The nodes that run on a machine. Its service is asked, since a client can make a node look as if it were down.</summary>
    public static List<Endpoint> NodesOf(LedgerExchange exchange, Endpoint service) => Peers.Endpoints(exchange.Call(service, Nodes));

    public static IEnumerable<StoredLine> LinesOf(LedgerExchange exchange, Endpoint service) =>
        exchange.Call(service, Lines).Select(StoredLine.Parse);

    /// <summary>Returns the files that have differed from the list of the machine's region.</summary>
    public static string[] RestoreLinesOf(LedgerExchange exchange, Endpoint service, AccessList confirmed)
    {
        string options = ConfigText.Join(StoredLines.In(confirmed).Select(static line => line.Encode()));
        return exchange.Call(service, RestoreLines, options, ConfigText.Join(NodeAccess.UserLines(confirmed)));
    }

    public static string[] AnswerLines(MachineDirectory machine) => [.. new StoredLines(machine).List().Select(static it => it.Encode())];

    public static string[] AnswerRestoreLines(MachineDirectory machine, string options, string users) =>
        [.. new StoredLines(machine).Restore(Array.ConvertAll(ConfigText.Lines(options), StoredLine.Parse), ConfigText.Lines(users))];

    public static string[] AnswerPrepareRestart(MachineDirectory machine) =>
        [.. JointRestart.Prepare(machine).Select(static node => $"{node}")];

    public static string[] AnswerBucket(MachineDirectory machine)
    {
        DamagedSecrets.RequireNone(machine);
        return Array.ConvertAll(BucketSecrets.Names, name => machine.FindSecret(name) ?? "");
    }

    public static string[] AnswerNodes(MachineDirectory machine)
    {
        using var nodes = new LocalNodes(machine);
        return [.. nodes.Running().Where(node => nodes.DamageOf(node) is null).Select(static node => $"{node}")];
    }

    public static string[] AnswerClose(MachineDirectory machine)
    {
        new OldConnections(machine).CloseAll();
        return [];
    }
}
