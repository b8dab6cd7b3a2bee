using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A service's reply to REPORT: one JSON document, to which later releases can add members.</summary>
/// <param name="MemoryBytes">What the service's processes may use together.</param>
/// <param name="Disk">The file system of the nodes' directories; the fullest one, if there are several.</param>
/// <param name="Failures">The duties whose last run has failed, each with the reason.</param>
/// <param name="Findings">The findings that only the machine itself can make.</param>
internal sealed record MachineReport(long MemoryBytes, DiskSpace Disk, IReadOnlyList<DutyFailure> Failures, IReadOnlyList<Finding> Findings)
{
    /// <param name="reply">What <see cref="Encode"/> has returned.</param>
    /// <param name="commands">Writes the commands of the findings.</param>
    /// <param name="otherMachine">The address of the machine that has replied; null if it is this one.</param>
    public static MachineReport Decode(string[] reply, CommandText commands, string? otherMachine)
    {
        try
        {
            using var document = JsonDocument.Parse(reply.FirstOrDefault(""));
            JsonElement root = document.RootElement;
            long Bytes(string name) => Math.Max(0, root.GetProperty(name).GetInt64());
            return new MachineReport(Bytes("memory"), new DiskSpace(Bytes("disk_free"), Bytes("disk_total")),
                [.. root.GetProperty("failures").EnumerateArray().Select(static failure => DutyFailure.Parse($"{failure}"))],
                FindingJson.Read(root, commands, otherMachine));
        }
        catch (Exception e)
            when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw new MachineException($"The report of {otherMachine ?? "this machine"} cannot be read: {e.Message}");
        }
    }

    public string[] Encode()
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteNumber("memory", MemoryBytes);
            json.WriteNumber("disk_free", Disk.FreeBytes);
            json.WriteNumber("disk_total", Disk.TotalBytes);
            json.WriteStartArray("failures");
            foreach (DutyFailure failure in Failures) json.WriteStringValue($"{failure}");
            json.WriteEndArray();
            FindingJson.Write(json, Findings);
            json.WriteEndObject();
        }

        return [Encoding.UTF8.GetString(text.ToArray())];
    }
}
