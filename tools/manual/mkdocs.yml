# build_site.py adds the folders, the version and the navigation. Every setting must work with MkDocs 1.4 and
# Material 8.2 (Debian 12), and with MkDocs 1.6 and Material 9.6 (Debian 13).
site_name: Wardpost
use_directory_urls: false # A browser that reads files from disk does not look for index.html.
theme:
  name: material
  custom_dir: theme
  font: false
  favicon: icon.svg
  logo: icon.svg
  palette:
    primary: teal
  features: [navigation.tabs, navigation.indexes, content.code.copy, search.highlight]
extra:
  generator: false
  homepage: index.html
extra_css: [site.css]
plugins:
  - search:
      separator: '[\s\-,;:()\[\]"/=]+|\.(?!\d)'
