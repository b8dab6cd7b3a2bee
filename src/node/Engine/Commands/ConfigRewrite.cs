// Runs one CONFIG REWRITE: reads the file, rewrites it in memory, and replaces it atomically, while the session is blocked.
using Hexad.Core;
using Hexad.Engine.Seam;
using Hexad.Options;

namespace Hexad.Engine;

internal sealed class ConfigRewrite(Session session, string path, bool everything = false)
{
    private readonly Node _node = session.Node;

    public void Run()
    {
        session.Wait();
        _node.Host.Submit(new FileWork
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

        string text = ConfigRewriter.Rewrite(
            TextFile.Read(read.Result), _node.Options, _node.StoredUsers.ConfigLines(), everything);
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = path,
            Bytes = LosslessUtf8.GetBytes(text),
            WhenDone = work => Conclude((FileWork)work),
        });
    }

    private void Conclude(FileWork last)
    {
        bool done = last.Fault == FileFault.None;
        if (done) _node.Host.Log(LogLevel.Notice, "CONFIG REWRITE executed with success.");
        else _node.Host.Log(LogLevel.Warning, "CONFIG REWRITE failed: " + last.Error);
        session.EndWait(reply =>
        {
            if (done) reply.Ok();
            else reply.Error("ERR Rewriting config file: " + last.Error);
        });
    }
}
