using System;
using System.Buffers.Text;
using System.Globalization;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>What the key browser asks a node.</summary>
internal enum KeyQuestion
{
    /// <summary>A step of a search: <c>db</c>, <c>find</c>, <c>type</c>, <c>cursor</c>.</summary>
    Keys,

    /// <summary>A page of a value: <c>db</c>, <c>key</c> in base64url, <c>from</c>.</summary>
    Value,
}

/// <summary>Answers the key browser from the data of this node, with the rights that the viewer has here.</summary>
internal sealed class KeyBrowser(NodeState node, ServingModule serving, UserTable users, Permissions permissions)
{
    private const int MaxPositionNumbers = 128;

    /// <summary><paramref name="isLocal"/>: whether the viewer is on the machine of the node that shows the page.</summary>
    public ReportAnswer Answer(KeyQuestion question, QueryString query, SessionUser? user, bool isLocal)
    {
        if (Refusal(user, isLocal) is { } refusal) return ReportAnswer.Failure(refusal);
        if (!TryNumber(query["db"], out ulong index) || index >= (ulong)node.Databases.VisibleCount)
            return ReportAnswer.Failure($"ERR db must be a number below {node.Databases.VisibleCount}.");
        Database db = node.Databases[(int)index].With(ExpiredKeys.Hide, touches: false);
        var rights = new KeyRights(node, permissions, user, db.Index);
        return question == KeyQuestion.Keys ? Search(db, rights, query) : Value(db, rights, query);
    }

    /// <summary>The viewer must be somebody whom the client port would let in, without the address and certificate of a node.</summary>
    public string? Refusal(SessionUser? user, bool isLocal)
    {
        NodeOptions options = node.Options;
        if (!isLocal && options.ProtectedMode && users.Default.Rights.HasNoPassword)
            return "DENIED In protected mode, the node shows keys only to its own machine. Set a password for the default user.";
        bool needsCertificate = options.Port == 0 && options.TlsPort != 0 && options.TlsAuthClients == TlsClientAuth.Yes;
        if (needsCertificate && user is User { Rights.HasNoPassword: true })
            return "DENIED The clients of the node need a certificate. To see its keys, log in as a user who has a password.";
        if (node.IsLoading) return "LOADING The node is loading its data.";
        return serving.LongScripts.IsServing ? "BUSY The node is busy with a script." : null;
    }

    private ReportAnswer Search(Database db, KeyRights rights, QueryString query)
    {
        if (!rights.MayList)
            return ReportAnswer.Failure($"NOPERM To list the keys of database {db.Index}, your user needs the command SCAN.");
        if (!TryNumber(query["cursor"], out ulong cursor)) return ReportAnswer.Failure("ERR cursor must be a number.");
        if (KeyPattern.Of(query.BytesOf("find") ?? [], out string fault) is not { } pattern) return ReportAnswer.Failure("ERR " + fault);
        var search = new KeySearch(node, db, rights, pattern, query["type"]);
        return new ReportAnswer(NodeReport.Write(json => search.Write(json, cursor)));
    }

    private ReportAnswer Value(Database db, KeyRights rights, QueryString query)
    {
        if (query.BytesOf("key") is not { } encoded || !Base64Url.IsValid(encoded))
            return ReportAnswer.Failure("ERR key must be base64url.");
        string[] parts = query["from"].Split('.', StringSplitOptions.RemoveEmptyEntries);
        ulong[] from = new ulong[Math.Min(parts.Length, MaxPositionNumbers)];
        for (int i = 0; i < from.Length; i++)
        {
            if (!TryNumber(parts[i], out from[i])) return ReportAnswer.Failure("ERR from must be numbers between dots.");
        }

        // The same answer for both: the existence of a key is a secret too.
        EntryRef entry = db.PeekRaw(Base64Url.DecodeFromUtf8(encoded));
        if (KeySearch.PreviewOf(db, entry, rights) is not { } preview)
            return ReportAnswer.Failure("NOTFOUND The key does not exist, or your user may not read it.");
        return new ReportAnswer(NodeReport.Write(json =>
        {
            KeyJson.WriteKey(json, node, db, entry, preview, rights);
            KeyJson.WritePage(json, preview.Read(db, entry, from));
        }));
    }

    private static bool TryNumber(string text, out ulong number) =>
        ulong.TryParse(text.Length == 0 ? "0" : text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
