using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>What the holder of a machine's secrets can add or change, and what a new password does not undo.</summary>
internal enum AccessKind { Region, Machine, User, Password, Option, Line, Function, Reader, Ports, Backup, Secret }

/// <summary>A line of the <see cref="AccessList"/>. Any of its texts may have been set with the stolen secrets.</summary>
/// <param name="Region">The id of its cluster.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Name">Unique for its kind and region.</param>
/// <param name="Value">What is needed to put it back.</param>
internal sealed record AccessEntry(string Region, AccessKind Kind, string Name, string Value)
{
    /// <summary>What the operator sees of the value.</summary>
    public string Description { get; init; } = Value;

    public string EscapedDescription => QuotedText.Escape(LosslessUtf8.GetBytes(Description));

    /// <summary>What the operator types to strike it. It has no character that a shell would interpret.</summary>
    public string Label => $"{Codes.Of(Kind)}:{string.Concat(LosslessUtf8.GetBytes(Name).Select(Escape))}";

    private static string Escape(byte code) =>
        char.IsAsciiLetterOrDigit((char)code) || ".:/-_"u8.Contains(code) ? $"{(char)code}" : $"%{code:x2}";
}

/// <summary>
/// Who and what has access to the cluster, in all regions. The operator confirms it after a theft, and it is then the only truth: whatever
/// differs from it later is put back.
/// </summary>
internal sealed record AccessList(IReadOnlyList<AccessEntry> Entries)
{
    /// <summary>A list that is older could undo the operator's own changes.</summary>
    public const int LifetimeMs = 3_600_000;

    private const int DigestBytes = 12, LabelColumns = 34;

    /// <summary>Identifies the contents.</summary>
    public string Code => Digest(Encode());

    public IEnumerable<AccessEntry> RegionEntries => Of(AccessKind.Region);

    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(LosslessUtf8.GetBytes(text)), 0, DigestBytes);

    /// <summary>The list that this machine has shown last; null if there is none, or it is too old.</summary>
    public static AccessList? Load(MachineDirectory machine) =>
        GeneratedFile.Read(FileOf(machine))?.Split('\n') is [var savedAt, .. var lines]
            && Ambient.UnixMs - InfoFields.NumberIn(savedAt) < LifetimeMs ? new AccessList([.. lines.Select(ParseEntry)]) : null;

    public static void Delete(MachineDirectory machine) => MachineDirectory.Delete(FileOf(machine));

    public void Save(MachineDirectory machine) => GeneratedFile.Write(FileOf(machine), $"{Ambient.UnixMs}\n{Encode()}");

    public IEnumerable<AccessEntry> Of(AccessKind kind) => Entries.Where(entry => entry.Kind == kind);

    public AccessList In(string region) => new([.. Entries.Where(entry => entry.Region == region)]);

    public string? ValueOf(AccessKind kind, string name) => Of(kind).FirstOrDefault(entry => entry.Name == name)?.Value;

    /// <summary>Strikes entries in all regions. A region takes its entries along.</summary>
    public AccessList Without(IReadOnlyCollection<string> labels)
    {
        string[] regions = [.. RegionEntries.Where(region => labels.Contains(region.Label)).Select(static region => region.Region)];
        return new AccessList([.. Entries.Where(entry => !labels.Contains(entry.Label) && !regions.Contains(entry.Region))]);
    }

    /// <summary>The list for a terminal, without control characters.</summary>
    public string Describe()
    {
        var text = new StringBuilder();
        foreach (AccessEntry entry in Entries)
        {
            string label = entry.Kind == AccessKind.Region ? entry.Label : $"  {entry.Label}";
            text.Append($"{label,-LabelColumns}  {entry.EscapedDescription}".TrimEnd()).Append('\n');
        }

        return text.ToString();
    }

    // It has the bucket's login. The dot keeps it from being copied to other machines.
    private static string FileOf(MachineDirectory machine) => machine.SecretFile(".access-list");

    private static AccessEntry ParseEntry(string line) =>
        QuotedText.Split(line)?.ConvertAll(static word => LosslessUtf8.GetString(word)) is [var region, var code, var name, var value]
            && Codes.Parse<AccessKind>(code) is { } kind ? new AccessEntry(region, kind, name, value)
            : throw new MachineException("Another release has made the list. Run the command without --confirm.");

    private static string LineOf(AccessEntry entry)
    {
        string[] words = [entry.Region, Codes.Of(entry.Kind), entry.Name, entry.Value];
        return string.Join(' ', words.Select(static word => QuotedText.Quote(LosslessUtf8.GetBytes(word))));
    }

    private string Encode() => string.Join('\n', Entries.Select(LineOf));
}
