using System.IO;
using System.Threading.Tasks;
using Xunit.Runner.InProc.SystemConsole;

namespace Hexad.Releases.Tests;

/// <summary>
/// Runs the tests. With <c>record NAME PROGRAM SOURCES</c>, it records a release instead (scripts/record-release).
/// <c>record-next PROGRAM</c> records <see cref="Release.Next"/>, and <c>record-calls NAME PROGRAM SCRIPT</c> one <see cref="CallScript"/>.
/// </summary>
internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is ["record-next", string nextProgram])
        {
            if (Directory.Exists(Release.Next.Folder)) Directory.Delete(Release.Next.Folder, recursive: true);
            new StoredFiles(Release.Next, nextProgram).ContinuousBackup();
            return 0;
        }

        if (arguments is ["record-calls", string called, string calledProgram, string only])
        {
            CallScript.Record(new Release(called), Path.GetFullPath(calledProgram), only);
            return 0;
        }

        if (arguments is not ["record", string name, string program, string sources]) return await ConsoleRunner.Run(arguments);
        var release = new Release(name);
        if (Directory.Exists(release.Folder)) Directory.Delete(release.Folder, recursive: true);
        Directory.CreateDirectory(release.Folder);
        foreach ((string list, Offers offers) in ServerOffers.Of(program, sources)) offers.Save(release.PathTo(list));
        Flags.InHelp(program).Save(release.PathTo(Flags.HelpList));
        File.WriteAllLines(release.PathTo(Flags.CommandLineList), Flags.AcceptedCommandLines(program, sources));
        File.WriteAllLines(release.PathTo(PublicApi.List), PublicApi.Of(sources));
        new StoredFiles(release, program).Record();
        foreach (string script in CallScript.NamesIn(CallScript.Folder)) CallScript.Record(release, program, script);
        return 0;
    }
}
