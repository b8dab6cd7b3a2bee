using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Answers the sealed requests that only the command after a theft sends.</summary>
internal static class TheftRequests
{
    public const string Bucket = "BUCKET", Nodes = "NODES", Close = "CLOSE";
    public const string Lines = "LINES", RestoreLines = "RESTORE-LINES", PrepareRestart = "PREPARE-RESTART";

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
