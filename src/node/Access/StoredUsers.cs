// Where users come from and where they are kept: "user" lines in the configuration, or an ACL file of their own.
//
//   start ─▶ user lines, or the ACL file ─▶ UserTable ─▶ listeners open            an error ends the node
//   ACL LOAD ─▶ read the file ─▶ reply ─▶ UserTable                                an error changes nothing
//   ACL SAVE ─▶ replace the file ─▶ reply
//
// CONFIG REWRITE writes the lines (ConfigRewrite).
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Access;

/// <summary>Loads and saves the users of a node.</summary>
public sealed class StoredUsers(NodeState node, UserTable users)
{
    private const string BothAreSet = "Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is "
        + "invalid. This setup is very likely to lead to configuration errors and security holes, please define either an ACL file or "
        + "declare users directly in your redis.conf, but not both.";

    private string Path => node.InFolder(node.Options.AclFile);

    /// <summary>Loads the users when the node starts. Nobody may connect before <paramref name="then"/> is called.</summary>
    public void Start(Action then)
    {
        if (node.Options.AclFile.Length == 0)
        {
            if (LoadLines()) then();
        }
        else if (node.Options.Users.Count > 0) Abort(BothAreSet);
        else
        {
            Read((read, error) =>
            {
                if (read is null)
                {
                    Abort("Aborting Redis startup because of ACL errors: " + error);
                    return;
                }

                if (read.Count == 0)
                    node.Host.Log(LogLevel.Warning, $"The ACL file {Path} defines no users: there is only the default user.");
                users.Replace(read);
                then();
            });
        }
    }

    /// <summary>ACL LOAD.</summary>
    public void Load(Session session)
    {
        session.Wait();
        Read((read, error) =>
        {
            if (read is null)
            {
                session.EndWait(reply => reply.Error(Encoding.Latin1.GetBytes("ERR " + error)));
                return;
            }

            if (users.Shared?.Takes(session) == true)
            {
                if (!session.IsClosing) users.Shared.ReplaceUsers(session, read);
                return;
            }

            node.Host.Log(LogLevel.Notice, AuditText.Of("replaced all users by those of the ACL file", session));
            // The reply leaves first: the new file may close this connection.
            session.EndWait(static reply => reply.Ok());
            users.Replace(read);
            users.BeginFiling()();
        });
    }

    /// <summary>ACL SAVE.</summary>
    public void Save(Session session)
    {
        session.Wait();
        Action noteFiled = users.BeginFiling();
        node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = Path,
            Bytes = Encoding.Latin1.GetBytes(UserFile.Write(users.All)),
            WhenDone = work =>
            {
                var done = (FileWork)work;
                bool saved = done.Fault == FileFault.None;
                if (saved) noteFiled();
                else node.Host.Log(LogLevel.Warning, $"Writing the ACL file {Path} failed: {done.Error}");
                session.EndWait(reply =>
                {
                    if (saved) reply.Ok();
                    else reply.Error("ERR There was an error trying to save the ACLs. Please check the server logs for more information"u8);
                });
            },
        });
    }

    /// <summary>
    /// The "user" lines for the configuration file; none if there is an ACL file. As long as requirepass says all about the default user,
    /// it has no line: that would count on the next start, also if somebody changes requirepass in the file. Likewise, a user of an
    /// included file has a line only if it has changed. If it has been deleted, its line disables it.
    /// </summary>
    public string[] ConfigLines()
    {
        if (node.Options.AclFile.Length > 0) return [];
        var withoutLine = new Dictionary<string, string> { [UserTable.DefaultName] = users.UndefinedDefault().ToString() };
        var lines = new List<string>();
        foreach (string[] line in node.Options.Included.Users.Values)
        {
            UserRights? included = UserLine.Read(line, node.Commands, users.AllChannelsByDefault, out string name, out _);
            withoutLine[name] = included?.ToString() ?? "";
            if (users.Find(name) is null) lines.Add(UserLine.Write(name, new UserRights(node.Commands, allChannelsByDefault: false)));
        }

        return [.. users.All.Where(user => withoutLine.GetValueOrDefault(user.Name) != user.Rights.ToString())
            .Select(user => UserLine.Write(user.Name, user.Rights)), .. lines];
    }

    /// <summary>Returns what to call once the configuration file has the present <see cref="ConfigLines"/>, if any.</summary>
    public Action? BeginRewrite() => node.Options.AclFile.Length > 0 ? null : users.BeginFiling();

    private void Read(Action<SortedDictionary<string, UserRights>?, string> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.State,
        Verb = FileVerb.Read,
        Path = Path,
        WhenDone = work =>
        {
            var done = (FileWork)work;
            if (done.Fault != FileFault.None)
            {
                then(null, $"Error loading ACLs, opening file '{Path}': {done.Error}");
                return;
            }

            if (TextFile.FaultOf(TextFile.Read(done.Result)) is { } fault)
            {
                then(null, $"Error loading ACLs: the file '{Path}' {fault}");
                return;
            }

            string text = TextFile.ReadAsLatin1(done.Result);
            then(UserFile.Read(text, node.Options.AclFile, node.Commands, users.AllChannelsByDefault, Warn, out string errors), errors);
        },
    });

    private bool LoadLines()
    {
        foreach (string[] line in node.Options.Users)
        {
            if (UserLine.Read(line, node.Commands, users.AllChannelsByDefault, out string name, out string error) is not { } rights)
            {
                Abort(error);
                return false;
            }

            users.Set(name, rights);
            if (!rights.IsOn)
                node.Host.Log(LogLevel.Notice, $"The user '{line[0]}' is disabled (there is no 'on' modifier in the user description). " +
                    "Make sure this is not a configuration error.");
        }

        return true;
    }

    private void Warn(string text) => node.Host.Log(LogLevel.Warning, text);

    private void Abort(string error)
    {
        Warn(error);
        node.Host.Exit(1);
    }
}
