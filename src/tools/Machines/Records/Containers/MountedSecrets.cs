using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The secrets that a platform gives a container as files. No message has their contents.</summary>
/// <param name="folder">Empty if there is none.</param>
internal sealed class MountedSecrets(string folder)
{
    public const string JoinKeyFile = "join-key", PasswordFile = "password", BackupKeyFile = "backup.key";

    // Anybody who reaches the service's port can test guesses of the key offline.
    private const int MinJoinKeyLength = 20, MaxLength = 4096;

    /// <summary>Each of these may be a file with the variable's name.</summary>
    private static readonly string[] BucketVariables = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];

    /// <summary>Null if there is no such file.</summary>
    public string? JoinKey => Read(JoinKeyFile) is var key && key is not { Length: < MinJoinKeyLength } ? key
        : throw new MachineException($"{PathOf(JoinKeyFile)} needs at least {MinJoinKeyLength} characters. Use: openssl rand -hex 20");

    /// <summary>That of the user default; null if there is no such file.</summary>
    public string? Password => Read(PasswordFile);

    public static string FileOfUser(string user) => $"{user}-password";

    public string PathOf(string name) => Path.Join(folder, name);

    public bool Has(string name) => folder.Length > 0 && Files.Exists(PathOf(name));

    /// <summary>The paths of the secrets that are directories.</summary>
    public IEnumerable<string> Folders() => folder.Length == 0 ? []
        : ((string[])[JoinKeyFile, PasswordFile, BackupKeyFile, .. BucketVariables]).Select(PathOf).Where(Files.FolderExists);

    /// <summary>Throws unless the file exists. <paramref name="purpose"/> completes the sentence "... needs it".</summary>
    public string Require(string name, string purpose) => Read(name) ?? throw new MachineException(folder.Length > 0
        ? $"{PathOf(name)} is missing. {purpose} needs it."
        : $"{purpose} needs --secrets DIRECTORY, with the file {name} in it.");

    /// <summary>Gives this process the bucket's login, which the backup reads from variables.</summary>
    public void ExportBucketLogin()
    {
        foreach (string name in BucketVariables.Where(Has)) Ambient.SetVariable(name, Read(name));
    }

    // Editors and "echo" add a line break.
    private string? Read(string name)
    {
        if (!Has(name)) return null;
        using Stream file = Files.OpenRead(PathOf(name));
        byte[] bytes = new byte[MaxLength + 1];
        int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        string text = TextFile.Read(bytes.AsSpan(0, length)).TrimEnd('\n');
        if (TextFile.FaultOf(text) is { } fault) throw new MachineException($"{PathOf(name)} {fault}.");
        bool isOneLine = name == BackupKeyFile || !text.Any(char.IsControl);
        return text.Trim().Length > 0 && length <= MaxLength && isOneLine && LosslessUtf8.IsValid(text) ? text
            : throw new MachineException($"{PathOf(name)} needs one line of text, of up to {MaxLength} bytes.");
    }
}
