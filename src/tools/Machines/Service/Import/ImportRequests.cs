using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>Answers what commands ask services before an import.</summary>
internal static class ImportRequests
{
    /// <summary>Its arguments are paths, and its reply describes each as the service sees it.</summary>
    public const string Check = "CHECK-IMPORT";

    public static string[] AnswerCheck(string[] paths) => Array.ConvertAll(paths, Describe);

    /// <summary>See <see cref="SourceAccess.WatchRequest"/>. If the service runs the import itself, it is watching already.</summary>
    public static string[] AnswerWatch(MachineDirectory machine, SourceAccess access)
    {
        if (access.Url is null) throw new MachineException("The source of a cut-over needs a URL.");
        using NodeSession node = NodeSession.ToCluster(machine);
        ImportObservation observation = ImportObservation.Read(node);
        // A repeated command may have a wrong login, which must not replace the one that has closed the source.
        if (observation.Goal is { IsActive: true } goal && (goal.Stage != ImportStage.Watching || observation.HasOpenCutOver)) return [];
        observation.Store(node, ImportSetup.NewGoal(machine, node, access, ImportMethod.Stream, ImportStage.Watching));
        return [];
    }

    /// <summary>Identifies files, since a service with its own /tmp may see others at the same path. Empty if unreadable.</summary>
    public static string Describe(string path)
    {
        if (!Path.IsPathRooted(path) || path.Contains('\0')) return "";
        try
        {
            string[] files = Files.FolderExists(path) ? Files.ListFiles(path) : [path];
            foreach (string file in files) Files.OpenRead(file).Dispose();
            return $"{files.Length} {files.Sum(Files.LengthOf)} {files.Select(Files.WriteTimeOf).DefaultIfEmpty().Max().Ticks}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
