using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Orders changes: by the claim of their command, by its random number if two have claimed at once, and by its steps.</summary>
internal readonly record struct SecretVersion(long Claim, long Author, long Step)
{
    /// <summary>The <see cref="RotationRequest.Number"/> in the upper half of the author; 0 for other commands.</summary>
    public int Rotation => (int)(Author >> 32);

    /// <summary>The first version of a claim. Two workers of one rotation differ in the random half of the author.</summary>
    public static SecretVersion First(long claim, int rotation) =>
        new(claim, ((long)rotation << 32) | BitConverter.ToUInt32(Ambient.RandomBytes(sizeof(uint))), 0);

    public static SecretVersion Parse(string text) => text.Split('.') is [var claim, var author, var step]
        ? new SecretVersion(Ledger.NumberIn(claim), Ledger.NumberIn(author), Ledger.NumberIn(step))
        : throw new MachineException("The version of a secret cannot be read.");

    public bool IsAfter(SecretVersion other) => (Claim, Author, Step).CompareTo((other.Claim, other.Author, other.Step)) > 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Claim}.{Author}.{Step}");
}

/// <summary>A secret with the state of its <see cref="Rotation"/>, so that no merge mixes two rotations.</summary>
/// <param name="Name">That of its file.</param>
/// <param name="Region">The cluster whose machines get it; empty for those of all regions.</param>
/// <param name="Used">Empty if the secret has been deleted.</param>
/// <param name="Next">See <see cref="MachineSecrets.Next"/>; empty for none.</param>
/// <param name="Former">See <see cref="MachineSecrets.Former"/>; empty for none.</param>
internal sealed record SecretEntry(string Name, string Region, string Used, string Next = "", string Former = "")
{
    public SecretVersion Version { get; init; }

    /// <summary>What later releases have appended, each word after a space.</summary>
    public string UnknownWords { get; init; } = "";

    public string[] Accepted => Array.FindAll([Used, Next, Former], static value => value.Length > 0);

    public bool IsRotating => Accepted.Length > 1;

    public string[] FileNames => [Name, MachineSecrets.Next(Name), MachineSecrets.Former(Name)];

    /// <summary>What the files of a machine have, or would have after some were replaced.</summary>
    public static SecretEntry InFiles(MachineDirectory machine, string name, IReadOnlyDictionary<string, string>? replaced = null)
    {
        string Read(string file) => replaced?.GetValueOrDefault(file) ?? machine.FindSecret(file) ?? "";
        string next = Read(MachineSecrets.Next(name)), used = Read(name), former = Read(MachineSecrets.Former(name));
        return new SecretEntry(name, "", used, next == used ? "" : next, former == used ? "" : former);
    }

    public static SecretEntry Parse(string text) =>
        text.Split(' ') is [var name, var region, var version, var used, var next, var former, .. var unknown]
        && MachineSecrets.IsName(name) && name != MachineSecrets.OwnAuthority
            ? new SecretEntry(name, region, Uri.UnescapeDataString(used), Uri.UnescapeDataString(next), Uri.UnescapeDataString(former))
            {
                Version = SecretVersion.Parse(version),
                UnknownWords = string.Join(' ', unknown.Prepend("")),
            }
            : throw new MachineException("A secret has no value, or an invalid name.");

    public string Encode() =>
        $"{Name} {Region} {Version} {string.Join(' ', ((string[])[Used, Next, Former]).Select(Uri.EscapeDataString))}{UnknownWords}";

    public bool IsFor(string cluster) => Region.Length == 0 || Region == cluster;

    public bool HasValuesOf(SecretEntry other) => (Used, Next, Former) == (other.Used, other.Next, other.Former);

    /// <summary>Whether machines with these two states accept each other, as those do that are at most one round apart.</summary>
    public bool WorksWith(SecretEntry other) => Accepted.Contains(other.Used) && other.Accepted.Contains(Used);

    /// <summary>The order is the one on which <see cref="MachineDirectory.AcceptedSecrets"/> relies.</summary>
    public void WriteTo(MachineDirectory machine)
    {
        Write(MachineSecrets.Former(Name), Former);
        Write(Name, Used);
        Write(MachineSecrets.Next(Name), Next);

        void Write(string file, string text)
        {
            if ((machine.FindSecret(file) ?? "") != text) machine.WriteSecret(file, text);
        }
    }

    /// <summary>Has no value, so that none can get into a log.</summary>
    public override string ToString() => $"{Name} {Version}";
}
