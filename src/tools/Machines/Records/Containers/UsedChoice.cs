using System;
using System.IO;
using System.Security.Cryptography;
using System.Text;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// Options of <c>hexad run</c> that pass over the latest data of a backup. They suit one loss of all volumes, but often stay in a
/// deployment. So the cluster that has them leaves a mark beside its backup, and the next one waits for a new choice.
/// </summary>
/// <param name="Options">As they were given.</param>
/// <param name="Repetition">A number that makes the same options a new choice.</param>
internal sealed record UsedChoice(string Options, long Repetition)
{
    public const string Ignore = "ignore";

    private const int HashBytes = 8;

    // It is no secret, and has to be found also by a cluster with another key.
    private byte[] Mark => Encoding.UTF8.GetBytes($"{Options} {Repetition}\n");

    private string Name => $"used-choice-{Convert.ToHexStringLower(SHA256.HashData(Mark), 0, HashBytes)}";

    /// <summary>Null if the container waits for a choice, or restores the latest data.</summary>
    public static UsedChoice? Of(ContainerSettings container) =>
        container.RestoreArguments is [_, ..] chosen ? new(string.Join(' ', chosen), container.ChoiceRepetition)
        : container.ExistingBackup == Ignore ? new($"--existing-backup={Ignore}", container.ChoiceRepetition) : null;

    public bool IsIn(IObjectStore bucket) => bucket.Read(Name) is not null;

    public bool IsIn(string folder) => Files.Exists(Path.Join(folder, Name));

    public void NoteIn(IObjectStore bucket)
    {
        if (!IsIn(bucket)) bucket.Write(Name, Mark);
    }

    public void NoteIn(string folder)
    {
        if (!IsIn(folder)) PrivateFiles.Replace(Path.Join(folder, Name), Mark);
    }
}
