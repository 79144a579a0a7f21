// biztalk-map runs the XSLT of a BizTalk map, including its C# functoids (msxsl:script).
//
// Usage: biztalk-map MAP.xsl <input >output
//
// It needs Mono or the .NET Framework; .NET 5 and later cannot compile scripts. The source is
// C# 5, the version of the compiler that comes with Windows.
using System;
using System.IO;
using System.Reflection;
using System.Text;
using System.Xml;
using System.Xml.XPath;
using System.Xml.Xsl;

static class BizTalkMap
{
    const int MessageFailed = 1;
    // The command step retries with this code: a broken map or installation is not the message's fault.
    const int CannotRun = 75;

    static int Main(string[] args)
    {
        if (args.Length != 1)
        {
            Console.Error.WriteLine("usage: biztalk-map MAP.xsl <input >output");
            return CannotRun;
        }
        var map = new XslCompiledTransform();
        XsltArgumentList extensions;
        try
        {
            CheckWellFormed(Path.GetFullPath(args[0]));
            // Scripts are enabled; document() is not, because a message could choose its argument.
            map.Load(Path.GetFullPath(args[0]), new XsltSettings(false, true), new LocalResolver());
            extensions = LoadExtensions(Path.ChangeExtension(args[0], ".extensions.xml"));
        }
        catch (Exception e)
        {
            return Fail(CannotRun, "cannot load " + args[0], e);
        }
        XPathDocument message;
        try
        {
            message = ReadMessage();
        }
        catch (XmlException e)
        {
            return Fail(MessageFailed, "cannot read the message as XML without a DOCTYPE", e);
        }
        try
        {
            Transform(map, extensions, message);
        }
        catch (Exception e)
        {
            return Fail(MessageFailed, args[0] + " failed", e);
        }
        return 0;
    }

    // Mono's XSLT compiler loses the reason for some XML errors, such as a wrong encoding.
    static void CheckWellFormed(string path)
    {
        using (var reader = XmlReader.Create(File.OpenRead(path), new XmlReaderSettings { CloseInput = true }))
        {
            while (reader.Read()) { }
        }
    }

    static XPathDocument ReadMessage()
    {
        var settings = new XmlReaderSettings { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null };
        using (var reader = XmlReader.Create(Console.OpenStandardInput(), settings))
        {
            return new XPathDocument(reader);
        }
    }

    static void Transform(XslCompiledTransform map, XsltArgumentList extensions, XPathDocument message)
    {
        var settings = map.OutputSettings.Clone();
        if (settings.Encoding is UTF8Encoding)
        {
            settings.Encoding = new UTF8Encoding(false); // no byte order mark
        }
        using (var writer = XmlWriter.Create(Console.OpenStandardOutput(), settings))
        {
            map.Transform(message, extensions, writer);
        }
    }

    // LoadExtensions reads BizTalk's extension object file, which names the classes that a map
    // calls. Their assemblies must be next to this program or in the global assembly cache.
    static XsltArgumentList LoadExtensions(string path)
    {
        var extensions = new XsltArgumentList();
        if (!File.Exists(path))
        {
            return extensions;
        }
        using (var reader = XmlReader.Create(Path.GetFullPath(path)))
        {
            while (reader.ReadToFollowing("ExtensionObject"))
            {
                var type = Assembly.Load(reader["AssemblyName"]).GetType(reader["ClassName"], true);
                extensions.AddExtensionObject(reader["Namespace"], Activator.CreateInstance(type));
            }
        }
        return extensions;
    }

    static int Fail(int code, string what, Exception e)
    {
        for (; e != null; e = e.InnerException)
        {
            // Mono throws this when it formats an XSLT error that has no details.
            var lost = e is ArgumentNullException && ((ArgumentNullException)e).ParamName == "args";
            what += ": " + (lost ? "Mono gives no reason; check whether the map calls document(), which is disabled" : e.Message.TrimEnd('.'));
        }
        Console.Error.WriteLine(what);
        return code;
    }

    // LocalResolver lets a map include only local files.
    class LocalResolver : XmlUrlResolver
    {
        public override object GetEntity(Uri uri, string role, Type type)
        {
            if (!uri.IsFile || uri.IsUnc)
            {
                throw new XmlException(uri + " is not a local file; add it to the step's files");
            }
            return base.GetEntity(uri, role, type);
        }
    }
}
