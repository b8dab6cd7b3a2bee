// Runs one CONFIG REWRITE: reads the file, rewrites it in memory, and replaces it atomically, while the session is blocked.
using System;
using Hexad.Access;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

internal sealed class ConfigRewrite(NodeState node, StoredUsers storedUsers, Session session, string path, bool everything = false)
{
    public void Run()
    {
        session.Wait();
        node.Host.Submit(new FileWork
        {
            Worker = Worker.State, Verb = FileVerb.Read, Path = path,
            WhenDone = work => Write((FileWork)work),
        });
    }

    private void Write(FileWork read)
    {
        // A file that has been removed since the start is created again.
        if (read.Fault is not (FileFault.None or FileFault.NotFound))
        {
            Conclude(read);
            return;
        }

        string text = ConfigRewriter.Rewrite(TextFile.Read(read.Result), node.Options, storedUsers.ConfigLines(), everything);
        Action? noteFiled = storedUsers.BeginRewrite();
        node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = path,
            Bytes = LosslessUtf8.GetBytes(text),
            WhenDone = work =>
            {
                if (work is FileWork { Fault: FileFault.None }) noteFiled?.Invoke();
                Conclude((FileWork)work);
            },
        });
    }

    private void Conclude(FileWork last)
    {
        bool done = last.Fault == FileFault.None;
        if (done) node.Host.Log(LogLevel.Notice, "CONFIG REWRITE executed with success.");
        else node.Host.Log(LogLevel.Warning, "CONFIG REWRITE failed: " + last.Error);
        session.EndWait(reply =>
        {
            if (done) reply.Ok();
            else reply.Error("ERR Rewriting config file: " + last.Error);
        });
    }
}
