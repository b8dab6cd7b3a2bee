using System.IO;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Chaos.Replies.Deployments;

/// <summary>A server whose log is all that it prints, so that it also has the report of a crash.</summary>
internal static class LoggedProcess
{
    /// <param name="command">The arguments of env(1): variables, the program, and its arguments.</param>
    public static ServerProcess Of(string[] command, string folder, Endpoint endpoint) =>
        new(["/bin/sh", "-c", "exec env \"$@\" >>\"$0\" 2>&1", Path.Combine(folder, "log"), .. command], folder, endpoint);
}
